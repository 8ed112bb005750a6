// Draws the mesh: on one canvas the links that rest, redrawn when something has changed; on another, redrawn while
// something moves, those that come and go, and the messages.

import { key } from "./store.js";
import { along, curve } from "./curve.js";
import { ringUpTo } from "./layout.js";
import { cross, drawLabels, head, oneWayHead, reverse, trace } from "./pen.js";
import { Pulses } from "./pulses.js";
import { Story } from "./story.js";
import { short } from "./text.js";
import { textOf } from "./topics.js";

export const newFor = 2600; // ms that a link looks new
const stillEvery = 66; // ms between two drawings of what rests, which is most of the work
const mendAfter = 700; // ms that a fault's broken links are seen alone: new ones really follow within milliseconds
const mendFor = 600; // ms in which such a new link grows from the peer that dialled
const goneFor = 1900; // ms that a lost one is still seen

const stiller = matchMedia("(prefers-reduced-motion: reduce)");

export class Scene {
  frames = 0; // drawn, for whoever measures
  #dirty = true;
  #gone = new Map(); // lost links by key: {from, to, at}
  #asked = 0;
  #stillAt = -Infinity; // when what rests was drawn last
  #fresh = 0; // links that look new
  #awaited = []; // the peers to which the story's message is still seen to travel
  #colors = null;

  constructor(stage, still, moving, { layout, dots, route, replay, flights, newest, story = new Story() }) {
    Object.assign(this, { stage, still, moving, layout, dots, route, replay, flights, newest, story });
    flights.addEventListener("change", () => this.#ask());
    newest.addEventListener("change", () => this.redraw());
    this.pulses = new Pulses(layout);
    this.pointed = 0; // the peer beneath the pointer: its links stand out, the others step far back
    this.chosen = new Set(); // those that are selected: the others' links step back a little
    route.addEventListener("change", (e) => {
      layout.follow(route.senders());
      if (!route.whole) this.pulses.clear();
      this.pulses.hop(e.detail, performance.now());
      this.redraw();
    });
    const resized = new ResizeObserver(() => this.resize());
    resized.observe(stage);
    resized.observe(stage.querySelector(".toolbar"));
    resized.observe(stage.querySelector(".legend"));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.recolor());
    document.addEventListener("visibilitychange", () => this.redraw());
    this.resize();
  }

  /** show has the scene show that store from now on. */
  show(store) {
    this.store = store;
    this.#gone.clear();
    this.pulses.clear();
    this.redraw();
  }

  /** repeat shows a message on its way that has arrived already. */
  repeat(m) {
    if (!m || !this.#animates(m)) return;
    this.pulses.repeat(m, performance.now());
    this.#ask();
  }

  resize() {
    const { width, height } = this.stage.getBoundingClientRect();
    const scale = Math.min(2, devicePixelRatio || 1);
    for (const c of [this.still, this.moving]) {
      c.width = Math.max(1, Math.round(width * scale));
      c.height = Math.max(1, Math.round(height * scale));
      c.getContext("2d").setTransform(scale, 0, 0, scale, 0, 0);
    }
    this.width = width;
    this.height = height;
    // The toolbar stands at the top and the legend at the bottom, and no dot beneath them.
    const top = this.stage.querySelector(".toolbar").offsetHeight;
    const bottom = this.stage.querySelector(".legend").offsetHeight;
    this.layout.resize(width, Math.max(10, height - top - bottom - 4), top);
    this.redraw();
  }

  recolor() {
    this.#colors = null;
    this.redraw();
  }

  get colors() {
    if (!this.#colors) {
      const s = getComputedStyle(this.stage);
      const c = (name) => s.getPropertyValue(name).trim();
      this.#colors = {
        eager: c("--eager"), lazy: c("--lazy"), fresh: c("--new"), dying: c("--dying"), pulse: c("--pulse"), graft: c("--graft"),
        catchup: c("--catch-up"), paper: c("--paper"), parts: [0, 1, 2, 3, 4, 5].map((i) => c("--part-" + i)), dim: c("--dim"),
        duplicate: c("--duplicate"), panel: c("--panel"), has: c("--has"), accent: c("--accent"), font: c("--sans"),
      };
    }
    return this.#colors;
  }

  /** changed takes what a batch changed. */
  changed({ batch, gone, messages, at }) {
    const now = performance.now();
    for (const l of gone) this.#gone.set(key(l.from, l.to), { ...l, at });
    if (now - at < 1500) for (const m of messages.filter((m) => this.#animates(m))) this.pulses.add(m, now); // replay: what is long over is not on its way
    if (batch.links || batch.gone || batch.peers || batch.cut || !this.replay.realTime) this.#dirty = true;
    this.#ask();
  }

  /** #animates reports whether a message is shown on its way. Others would distract from a selected one, and probes from their fault. */
  #animates(m) {
    const selected = this.route.account;
    return this.replay.realTime && (selected ? selected.id === m.id && this.route.whole : !m.probe);
  }

  /** standing is how the peers stand to the selected message, or else to the newest. */
  standing() {
    return this.route.account ? this.route.peers() : this.newest.peers(this.store);
  }

  /** arrows are those of the selected message, or else the path of the story's. While time is slow, frames take its place. */
  arrows() {
    return this.route.account ? this.route.arrows() : this.replay.realTime ? this.story.path : [];
  }

  /** broken are the links that the story's fault broke. A selected message has the picture to itself. */
  broken() {
    return this.route.account ? [] : [...this.story.broken.values()];
  }

  /** isNew reports whether a link is marked as one that came after the story's fault. */
  isNew(l) {
    return !this.route.account && this.story.isNew(l);
  }

  /** #isYoung reports whether a link belongs on the canvas of what moves. */
  #isYoung(l, now) {
    return now - l.born < (!this.isNew(l) ? newFor : stiller.matches ? 0 : this.#growsAfter + mendFor);
  }

  get #growsAfter() {
    return this.story.broken.size ? mendAfter : 0;
  }

  redraw() {
    this.#dirty = true;
    this.#stillAt = -Infinity;
    this.#ask();
  }

  #ask() {
    if (!this.#asked && this.store) this.#asked = requestAnimationFrame((t) => this.#frame(t));
  }

  #frame(now) {
    this.#asked = 0;
    this.frames++;
    if (this.layout.arrange(this.store, now)) this.#dirty = true;
    const drifting = this.layout.step(now);
    this.#followPulses(now);
    if (drifting || (this.#dirty && now - this.#stillAt >= stillEvery)) {
      this.dots.show(this.store, this.layout, this.standing(), Boolean(this.route.account));
      this.#showSaid();
      this.#drawStill(now, drifting);
      this.#dirty = drifting; // what was left out is drawn when the dots rest
      this.#stillAt = now;
    }
    const moving = this.#drawMoving(now);
    if (drifting || moving || this.#dirty || this.layout.pending) this.#ask();
  }

  /** #showSaid marks the publisher of the story's message, with the text if the ring has room for that. */
  #showSaid() {
    const m = this.pulses.leading ? this.story.message : null;
    const isOneRing = this.layout.kind === "ring" && this.layout.cells.length === 0;
    const fits = isOneRing && this.width > 560 && this.store.peers.size <= ringUpTo;
    this.dots.showSaid(m?.from ?? 0, m && fits ? short(textOf(m), 20) : "");
  }

  /** #followPulses has each arrow of the story's path appear when the message is seen to arrive. */
  #followPulses(now) {
    const leads = !this.route.account && this.arrows().length > 0;
    this.pulses.leading = leads ? this.story.message.n : 0;
    const awaited = leads ? this.pulses.awaited(this.story.message.n, now) : [];
    if (awaited.length !== this.#awaited.length) {
      this.#dirty = true;
      if (this.store.peers.size <= ringUpTo) this.#stillAt = -Infinity;
    }
    this.#awaited = awaited;
  }

  #drawStill(now, drifting) {
    const g = this.still.getContext("2d");
    g.clearRect(0, 0, this.width, this.height);
    this.#drawParts(g);
    const order = { lazy: 0, half: 1, eager: 2, dying: 3 };
    const arrows = this.arrows().filter((a) => !this.#awaited.includes(a.to));
    const covered = new Set(arrows.filter((a) => a.how !== "duplicate").map((a) => key(a.from, a.to)));
    const list = [];
    const fresh = [];
    for (const l of this.store.links.values()) {
      if (this.#isYoung(l, now) || (l.state === "up" && covered.has(key(l.from, l.to)))) continue;
      if (this.isNew(l)) {
        fresh.push(l);
        continue;
      }
      if (drifting && look(l) === "lazy" && this.store.links.size > 100) continue; // dotted lines take most of a frame
      const shape = this.#shape(l.from, l.to);
      if (shape) list.push([look(l), l, shape]);
    }
    for (const to of this.store.services.keys()) {
      for (const { number: from, alive } of this.store.peers.values()) {
        const shape = alive && this.#shape(from, to);
        if (shape) list.push(["lazy", { from, to }, shape]);
      }
    }
    list.sort((a, b) => order[a[0]] - order[b[0]]);
    for (const [how, l, shape] of list) this.#line(g, how, shape, this.#strength(l), l.push);
    for (const l of this.broken()) this.#broken(g, l);
    for (const l of fresh) this.#mended(g, l, 1);
    g.globalAlpha = 1;
    this.#drawRoute(g, arrows);
    this.#drawLabels(g, arrows, fresh);
    if (!drifting || this.store.peers.size <= ringUpTo) this.dots.showTags(this.layout, this.#ways());
  }

  /** #weight scales the width of lines with the size of the dots. */
  get #weight() {
    return Math.max(0.6, Math.min(1.75, this.layout.radius / 16));
  }

  #broken(g, l) {
    const s = this.#shape(l.from, l.to);
    // The many links across a cut would hide its sides.
    if (s) this.#line(g, "dying", s, this.#strength(l) * (this.layout.cells.length > 1 || this.story.broken.size > 12 ? 0.45 : 1));
  }

  /** #mended draws a part of a link that came after the story's fault. */
  #mended(g, l, part) {
    const s = this.#shape(l.from, l.to);
    if (!s || part <= 0) return;
    g.strokeStyle = this.colors.fresh;
    g.lineCap = "round";
    g.globalAlpha = 0.2 * this.#strength(l);
    g.lineWidth = 8 * this.#weight;
    trace(g, s, part);
    g.globalAlpha = this.#strength(l);
    g.lineWidth = 2.6 * this.#weight;
    g.setLineDash(l.eager ? [] : [0.1, 4.4 * this.#weight]);
    trace(g, s, part);
    g.setLineDash([]);
  }

  /** #drawLabels names the hops and the new links, if there are few. */
  #drawLabels(g, arrows, fresh) {
    if (this.store.peers.size > ringUpTo) return;
    const c = this.colors;
    const label = ({ from, to }, text, color) => ({ shape: this.#shape(from, to), text, color });
    const colorOf = (a) => (a.how === "catch-up" ? c.catchup : c.has);
    const hops = arrows.filter((a) => a.how !== "duplicate" && Number.isFinite(a.hop)).map((a) => label(a, "hop " + a.hop, colorOf(a)));
    const links = fresh.length > 4 ? [] : fresh.map((l) => label(l, "new link", c.accent));
    const crosses = this.broken().map((l) => this.#shape(l.from, l.to)).filter(Boolean).map((s) => along(s, 0.5));
    const size = (this.layout.radius > 24 ? 13 : 11) * this.layout.scale;
    drawLabels(g, [...hops, ...links].filter((l) => l.shape), crosses, { size, font: c.font, ink: c.panel });
  }

  /** #ways are the links and the arrows of the selected message, and whether each has arrowheads. */
  #ways() {
    const way = ({ from, to }, heads) => ({ from, to, heads, shape: this.#shape(from, to) });
    const links = [...this.store.links.values(), ...this.broken()].map((l) => way(l, l.eager ?? true));
    return [...links, ...this.arrows().map((a) => way(a, true))].filter((w) => w.shape);
  }

  /** #drawRoute draws an arrow for each copy of a message, from its sender to its receiver. */
  #drawRoute(g, arrows) {
    const c = this.colors;
    const small = this.layout.radius < 12;
    g.lineCap = "butt";
    for (const a of arrows) {
      const s = this.#shape(a.from, a.to);
      if (!s) continue;
      const duplicate = a.how === "duplicate";
      const size = duplicate ? (small ? 6 : 9) : small ? 9 : 12 * this.#weight;
      g.globalAlpha = duplicate && arrows.length > 50 ? 0.28 : 1;
      g.strokeStyle = g.fillStyle = { duplicate: c.duplicate, grafted: c.graft, "catch-up": c.catchup }[a.how] ?? c.pulse;
      g.lineWidth = duplicate ? 1.2 : small ? 2.2 : 3 * this.#weight;
      g.setLineDash({ grafted: [9, 3], "catch-up": [4, 3] }[a.how] ?? []);
      trace(g, s, Math.max(0.1, 1 - (size * 0.7) / Math.hypot(s.b.x - s.a.x, s.b.y - s.a.y)));
      head(g, s, size);
    }
    g.setLineDash([]);
    g.globalAlpha = 1;
  }

  #strength(l) {
    const isOfFault = this.story.fault && (l.state !== "up" || this.isNew(l));
    if (isOfFault && !this.route.account) return 1;
    if (this.store.peers.get(this.pointed)?.alive) return l.from === this.pointed || l.to === this.pointed ? 1 : 0.14;
    // In the tree layout the links across the tree would hide it.
    const across = this.layout.parents.size > ringUpTo && l.state === "up" && !this.layout.isBranch(l.from, l.to) && !this.isNew(l);
    if (this.route.account) return across ? 0.15 : 0.3;
    if (this.chosen.has(l.from) || this.chosen.has(l.to)) return 1;
    const living = [...this.chosen].some((n) => this.store.peers.get(n)?.alive);
    return (living ? 0.4 : 1) * (across ? 0.5 : 1);
  }

  #drawParts(g) {
    for (const c of this.layout.cells) {
      g.globalAlpha = 1;
      g.fillStyle = this.colors.parts[c.part % 6];
      g.beginPath();
      if (c.square) g.roundRect(c.x - c.rx, c.y - c.ry, 2 * c.rx, 2 * c.ry, 14);
      else g.ellipse(c.x, c.y, c.rx, c.ry, 0, 0, 2 * Math.PI);
      g.fill();
    }
  }

  /** #shape is the way from dot to dot. To and fro it is the same. */
  #shape(from, to) {
    const a = this.layout.places.get(Math.min(from, to));
    const b = this.layout.places.get(Math.max(from, to));
    if (!a || !b || from === to) return null;
    const s = curve(a, b, this.layout.radius, this.layout.bend(from, to));
    return from < to ? s : reverse(s);
  }

  /** #line draws a link. push says whether messages go along the shape, and whether against it. */
  #line(g, how, s, strength, push) {
    const c = this.colors;
    const small = this.layout.radius < 9;
    // The more there are, the less each counts: what is at work must stand out from what only waits.
    const many = this.store.links.size;
    g.globalAlpha = strength * (how === "lazy" ? (many > 400 ? 0.35 : many > 100 ? 0.6 : 1) : many > 400 ? 0.75 : 1);
    g.lineCap = "butt";
    g.setLineDash([]);
    switch (how) {
      case "eager":
        g.strokeStyle = g.fillStyle = c.eager;
        g.lineWidth = small ? 1.1 : 2 * this.#weight;
        break;
      case "lazy":
        g.strokeStyle = g.fillStyle = c.lazy;
        g.lineWidth = small ? 1 : Math.max(1.5, 1.3 * this.#weight);
        // Round dots are prettier, and dear where there are thousands.
        if (many < 60) g.lineCap = "round";
        g.setLineDash(many < 60 ? [0.1, Math.max(5, 4 * this.#weight)] : [1.6, small ? 3.4 : 4.4]);
        break;
      case "half":
        g.strokeStyle = g.fillStyle = c.lazy;
        g.lineWidth = 1.2;
        g.setLineDash([7, 5]);
        break;
      default:
        g.strokeStyle = g.fillStyle = c.dying;
        g.lineWidth = Math.max(1.8, 1.4 * this.#weight);
        g.setLineDash([7, 6]);
    }
    trace(g, s);
    g.setLineDash([]);
    if (how === "dying") cross(g, s, c.dying, this.#weight);
    else if (how === "eager") oneWayHead(g, s, push, 9 * this.#weight);
  }

  /** #drawMoving draws what comes, goes and travels, and says whether there is any. */
  #drawMoving(now) {
    const g = this.moving.getContext("2d");
    g.clearRect(0, 0, this.width, this.height);
    const c = this.colors;
    let moving = false;
    let fresh = 0;
    for (const l of this.store.links.values()) {
      const age = now - l.born;
      if (!this.#isYoung(l, now)) continue;
      moving = true;
      fresh++;
      if (this.isNew(l)) {
        this.#mended(g, l, Math.min(1, (age - this.#growsAfter) / mendFor));
        continue;
      }
      const s = this.#shape(l.from, l.to);
      if (!s) continue;
      if (l.state === "dying") {
        this.#line(g, "dying", s, 1);
        continue;
      }
      const shine = stiller.matches ? 1 : 1 - Math.max(0, (age - newFor * 0.6) / (newFor * 0.4));
      g.globalAlpha = this.#strength(l);
      g.strokeStyle = g.fillStyle = shine > 0.02 ? c.fresh : c.eager;
      g.lineWidth = 2 * this.#weight + 2 * shine;
      g.lineCap = "round";
      trace(g, s, stiller.matches ? 1 : Math.min(1, age / 260));
      if (l.eager) oneWayHead(g, s, l.push, 9 * this.#weight + 3 * shine);
    }
    // Those that are no longer new are drawn with the links that rest.
    const aged = fresh < this.#fresh;
    this.#fresh = fresh;
    if (aged) {
      this.#dirty = true;
      if (this.story.fault) this.#stillAt = -Infinity; // else a new link would blink between the canvases
    }
    for (const [k, l] of this.#gone) {
      const age = now - l.at;
      const s = this.#shape(l.from, l.to);
      if (age > goneFor || !s || this.store.links.has(k) || this.story.broken.has(k)) {
        this.#gone.delete(k);
        continue;
      }
      moving = true;
      this.#line(g, "dying", s, 1 - Math.pow(age / goneFor, 3));
    }
    g.globalAlpha = 1;
    if (this.pulses.draw(g, now, c, (a, b) => this.#shape(a, b))) moving = true;
    if (this.flights.draw(now, this.store, this.layout, (a, b) => this.#shape(a, b))) moving = true;
    return moving || aged;
  }

  /** linkAt is the link beneath a point, if there is one. */
  linkAt(x, y) {
    let best = null;
    let nearest = 7;
    for (const l of this.store?.links.values() ?? []) {
      const s = this.#shape(l.from, l.to);
      if (!s) continue;
      for (let i = 1; i < 24; i++) {
        const p = along(s, i / 24);
        const d = Math.hypot(p.x - x, p.y - y);
        if (d < nearest) [nearest, best] = [d, l];
      }
    }
    return best;
  }
}

/** look is how a link is drawn. */
const look = (l) => (l.state === "dying" ? "dying" : l.state === "half" ? "half" : l.eager ? "eager" : "lazy");
