// The frames that are under way, as dots on their links. They follow the simulator's clock, so they show while it is slow or stands still.

import { along } from "./curve.js";
import { $, fill, svg } from "./dom.js";
import { key } from "./store.js";

const askEvery = 100; // ms between two questions while time passes
const most = 300; // dots: those that arrive next
const recent = 100; // frames before the moment, among which those are found that arrive at it or are overdue
const namedUpTo = 30; // dots among which verbs can be read
const start = 0.2; // the share of a link at which a dot begins: frames that leave a peer together are apart there

export class Flights extends EventTarget {
  states = new Set(); // of the dots that are drawn, for the legend: their kinds, and "stuck"
  #view = null; // the lab's answer
  #answered = 0; // when it came
  #asked = ""; // what it answers
  #asking = false;
  #drawn = "";

  constructor({ lab, replay, kinds, store }) {
    super();
    this.lab = lab;
    this.replay = replay;
    this.kinds = kinds;
    this.store = store;
    setInterval(() => this.ask(), askEvery);
    $("flights").addEventListener("click", (e) => this.#pick(e));
  }

  #pick(e) {
    const p = this.#view?.packets.find((p) => p.n === Number(e.target.closest(".frame")?.dataset.n));
    if (!p) return;
    e.stopPropagation(); // a click on the stage selects nothing
    const end = p.arrivals?.[0]?.at;
    const state = end ? "arrived" : p.due > this.at ? "flying" : "stuck";
    this.dispatchEvent(new CustomEvent("pick", { detail: { ...p, end, state } }));
  }

  get on() {
    return this.replay.simulated && !this.replay.realTime && this.lab.connected;
  }

  /** at is the moment that the lab has last answered for. */
  get at() {
    return this.#view?.at;
  }

  async ask() {
    const { replay } = this;
    if (this.#asking || document.hidden) return;
    // A paused simulator still sends what a user has it send.
    const asked = this.on ? JSON.stringify([replay.live ? this.store.seq : replay.at, replay.moving, this.kinds.filter]) : "";
    if (asked === this.#asked && !(this.on && (replay.moving || this.lab.ofNodes))) return;
    this.#asking = true;
    try {
      this.#view = this.on ? await this.lab.frames(replay.live ? null : replay.at, recent, { ...this.kinds.filter, in_flight: most }) : null;
    } catch (e) {
      this.#view = null;
      this.dispatchEvent(new CustomEvent("trouble", { detail: e.message }));
    }
    this.#asked = asked;
    this.#answered = performance.now();
    this.#asking = false;
    this.dispatchEvent(new Event("change"));
  }

  /** #time is the simulator's, which goes on between two answers. */
  #time(now) {
    const { replay } = this;
    if (!replay.moving) return this.#view.at;
    return replay.live ? this.#view.at + Math.max(0, now - this.#answered) * this.store.pace.speed : replay.at;
  }

  /** #dots are the packets under way with the share of the way that they have made, those that arrive now, and those that are held up. */
  #dots(now, store) {
    if (!this.on || !this.#view) return [];
    const at = this.#time(now);
    return this.#view.packets.flatMap((packet) => {
      const arrival = packet.arrivals?.[0]?.at;
      if (arrival === at) return { packet, share: 1, state: "arrived" };
      if (arrival) return [];
      if (packet.due > at) return { packet, share: Math.max(0, (at - packet.sent) / (packet.due - packet.sent)), state: "flying" };
      if (packet.lost) return packet.due === at ? { packet, share: 0.6, state: "stuck" } : [];
      if (packet.discarded) return [];
      // It was overdue when the lab answered. It waits for as long as its link lasts.
      const waits = packet.due <= this.#view.at && store.links.get(key(packet.from, packet.to))?.since <= packet.sent;
      return waits ? { packet, share: 0.85, state: "stuck" } : [];
    });
  }

  /** draw draws them, and reports whether they move. Shape gives the way from one peer to another. */
  draw(now, store, layout, shape) {
    const dots = this.#dots(now, store);
    this.states = new Set(dots.map((d) => (d.state === "stuck" ? d.state : this.kinds.describe(d.packet).kind)));
    const radius = Math.max(4, layout.radius * 0.36);
    const looks = dots.flatMap(({ packet, share, state }) => {
      const { kind, names } = this.kinds.describe(packet);
      const classes = `frame kind-${kind} ${state}`;
      const sender = layout.places.get(packet.from);
      // A multicast is a ring that widens around its sender.
      if (sender && !packet.to) return { classes: classes + " multicast", x: sender.x, y: sender.y, radius: layout.radius * (1.3 + share) };
      const way = shape(packet.from, packet.to);
      if (!way) return [];
      const end = 1 - Math.min(0.3, (radius + 10) / Math.hypot(way.b.x - way.a.x, way.b.y - way.a.y)); // before the arrowhead
      const t = start + share * (end - start);
      const path = (from, to) => "M" + [0, 1, 2, 3, 4, 5, 6, 7, 8].map((i) => along(way, from + ((to - from) * i) / 8)).map((p) => `${p.x.toFixed(1)} ${p.y.toFixed(1)}`).join("L");
      const linked = store.links.has(key(packet.from, packet.to));
      // A green dot is a message, as the legend says. Others have their verb above them.
      const name = (kind !== "messages" || this.lab.ofNodes) && dots.length <= namedUpTo ? names[0] : "";
      // Near its receiver the verb runs away from it, or the peer would cover it.
      const ahead = way.b.x - along(way, t).x;
      const anchor = Math.abs(ahead) > 40 * layout.scale || share < 0.5 ? "middle" : ahead > 0 ? "end" : "start";
      return { number: packet.n, classes, ...along(way, t), radius, name, anchor, trail: path(0, t), dial: linked ? "" : path(0, 1) };
    });
    dropCoveredNames(looks, 16 * layout.scale);
    const look = JSON.stringify(looks);
    if (look !== this.#drawn) fill($("flights"), looks.map(frame));
    this.#drawn = look;
    return dots.length > 0 && this.replay.moving;
  }
}

/** dropCoveredNames leaves out each name that would lie on an earlier one. Line is a name's height. */
function dropCoveredNames(looks, line) {
  const named = [];
  for (const a of looks.filter((look) => look.name)) {
    const covers = (b) => Math.abs(a.y - b.y) < line && Math.abs(a.x - b.x) < (a.name.length + b.name.length) * line * 0.28;
    if (named.some(covers)) a.name = "";
    else named.push(a);
  }
}

/** frame is one dot. Its trail shows where it comes from. Between peers without a link it has a thin line of its own. */
function frame({ number, classes, x, y, radius, name, anchor, trail, dial }) {
  return svg(
    "g",
    { class: classes, "data-n": number },
    dial ? svg("path", { class: "dial", d: dial }) : null,
    trail ? svg("path", { class: "trail", d: trail }) : null,
    svg("circle", { cx: x, cy: y, r: radius }),
    name ? svg("text", { x, y: y - radius - 3, "text-anchor": anchor }, name) : null,
  );
}
