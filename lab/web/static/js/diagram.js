// The tab "frames": a space-time diagram of what simulated peers send. Each peer has a line, and time runs down. Each arrival
// has a row of its own, since a hop takes microseconds and a timeout seconds: no linear axis shows both.

import { $, el, fill, set, svg } from "./dom.js";
import { clock, count, plain, ranges, short, span } from "./text.js";

// The kinds of frames, which have a colour and a switch each. A verb that is in none is drawn as "other", and always.
const kinds = {
  messages: ["MSG"],
  IHAVE: ["IHAVE"],
  repair: ["GRAFT", "PRUNE", "FOLLOW"],
  values: ["table", "SUMS", "VALUE", "SYNCED"],
  announce: ["HEARSAY"],
  links: ["HELLO", "WELCOME", "REFER", "CLOSE", "SHUFFLE", "SHUFFLEREPLY", "eof", "reset"],
  backfill: ["note", "HISTORY", "OLD", "FLOOR", "MORE", "DONE"],
  heartbeats: ["ROOT", "PING", "PONG"],
};
const byWeight = ["values", "messages", "repair", "announce", "links", "IHAVE", "other", "backfill", "heartbeats"]; // the first colours a packet
const unlabelled = ["ORIGIN", "CLOCK"]; // beside other frames: the details have them
const words = { HEARSAY: "announce", table: "note table", eof: "(closed)", reset: "(reset)" };

const askEvery = 200; // ms between two drawings while time passes
const rowsAtRest = 150; // that can be scrolled back while it does not
const gapFrom = 20; // ms between two rows from which the gap is marked
const fanUpTo = 12; // receivers of a multicast that get an arrow each

const kindOf = (verb) => Object.keys(kinds).find((k) => kinds[k].includes(verb)) ?? "other";

export class Diagram extends EventTarget {
  #hidden = new Set(["backfill", "heartbeats"]);
  #asking = false;
  #asked = ""; // what the drawing answers
  #drawn = "";

  constructor(lab, replay, dots, store) {
    super();
    Object.assign(this, { lab, replay, dots, store });
    const box = (kind) => el("input", { type: "checkbox", id: "frames-" + kind, checked: !this.#hidden.has(kind), onchange: (e) => this.#switch(kind, e.target.checked) });
    fill($("frames-kinds"), Object.keys(kinds).map((kind) => el("label.kind-" + kind, { title: kinds[kind].join(", ") }, box(kind), kind)));
    setInterval(() => this.show(), askEvery);
  }

  #switch(kind, on) {
    if (on) this.#hidden.delete(kind);
    else this.#hidden.add(kind);
    this.show();
  }

  /** filter selects the frames that are drawn, and at which a step stops. */
  get filter() {
    return { skip: [...this.#hidden].flatMap((kind) => kinds[kind]), peers: [...this.dots.selected] };
  }

  async show() {
    if ($("frames").hidden || document.hidden || this.#asking || !this.lab.connected) return;
    const { replay } = this;
    const box = $("frames-box");
    const unit = parseFloat(getComputedStyle(box).fontSize);
    const rows = replay.moving ? Math.max(1, Math.floor(box.clientHeight / (unit * 1.5))) : rowsAtRest;
    // A paused simulator still sends what a user has it send.
    const asked = JSON.stringify([replay.live ? this.store.seq : replay.at, rows, this.filter, box.clientWidth, unit]);
    if (asked === this.#asked && !replay.moving) return;
    this.#asking = true;
    try {
      this.#draw(await this.lab.frames(replay.live ? null : replay.at, rows, this.filter), unit);
      this.#asked = asked;
    } catch (e) {
      set($("frames-note"), plain(e.message));
    }
    this.#asking = false;
  }

  #draw(view, unit) {
    const box = $("frames-box");
    const store = this.replay.live ? this.store : this.replay.store;
    const packets = view.packets.map((p) => ({ ...p, arrivals: p.arrivals ?? [], end: p.arrivals?.[0]?.at ?? p.due }));
    const chosen = this.dots.selected;
    const involved = new Set(packets.flatMap((p) => (p.to ? [p.from, p.to] : p.from)));
    const peers = [...new Set([...store.peers.keys(), ...involved])].filter((n) => !chosen.size || chosen.has(n) || involved.has(n)).sort((a, b) => a - b);
    set($("frames-note"), note(view, chosen));
    const faults = [...this.store.faults.values()].filter((f) => f.at <= view.at && f.at >= (packets[0]?.end ?? 0));
    const down = peers.filter((n) => !store.peers.get(n)?.alive);
    const look = JSON.stringify([packets.map((p) => [p.n, p.arrivals.length, p.end > view.at]), faults.length, peers, down, box.clientWidth, unit]);
    if (look !== this.#drawn) {
      this.#drawn = look;
      const sheet = new Sheet(box.clientWidth, unit, peers, rowsOf(packets, faults, view.at));
      fill($("frames-peers"), sheet.heading(down));
      fill(box, sheet.draw((p) => this.dispatchEvent(new CustomEvent("pick", { detail: p }))));
      box.scrollTop = box.scrollHeight;
    }
    set(box.querySelector(".now text"), clock(view.at, 6));
  }
}

function note(view, chosen) {
  const flying = view.packets.filter((p) => !p.arrivals?.length && p.due > view.at).length;
  return [
    chosen.size ? `Only the frames of ${ranges([...chosen])}.` : "Select peers to see only their frames.",
    view.in_flight > flying && `${view.in_flight - flying} more are under way.`,
    view.since > view.at && `Frames before ${clock(view.since)} are no longer kept.`,
  ].filter(Boolean).join(" ");
}

/** rowsOf puts packets, faults and the moment that is shown in order. */
function rowsOf(packets, faults, at) {
  const rows = [...packets.map((packet) => ({ at: packet.end, packet })), ...faults.map((fault) => ({ at: fault.at, fault })), { at, now: true }];
  return rows.sort((a, b) => a.at - b.at);
}

/** Sheet is one drawing. */
class Sheet {
  constructor(width, unit, peers, rows) {
    Object.assign(this, { width, unit, peers, rows });
    this.pitch = unit * 1.5;
    this.left = unit * 8.4; // for times
    this.right = width - Math.max(unit * 11.5, width * 0.32); // the rest is for labels
    this.column = (this.right - this.left) / Math.max(1, peers.length);
    this.columns = new Map(peers.map((n, i) => [n, this.left + (i + 0.5) * this.column]));
    this.height = (rows.length + 0.5) * this.pitch;
  }

  y(row) {
    return (row + 0.9) * this.pitch;
  }

  heading(down) {
    const every = [1, 2, 5, 10, 20, 50].find((k) => k * this.column >= this.unit * 1.9) ?? 100;
    const number = (n) => svg("text", { x: this.columns.get(n), y: this.unit * 1.1, class: down.includes(n) ? "peer down" : "peer" }, n);
    const title = (x, text) => svg("text", { x, y: this.unit * 1.1, class: "time" }, text);
    const numbers = this.peers.filter((_, i) => (i + 1) % every === 0).map(number);
    return svg("svg", { width: this.width, height: this.pitch }, title(4, "arrived"), numbers, title(this.right + 10, "frames"));
  }

  draw(pick) {
    const lines = [...this.columns.values()].map((x) => `M${x} 0V${this.height}`).join("");
    const rows = this.rows.map((r, i) => (r.packet ? this.#packet(r.packet, i, pick) : this.#across(r, i)));
    return svg("svg", { width: this.width, height: this.height }, svg("path", { d: lines, class: "lifelines" }), rows);
  }

  /** #across is a line over all peers: a fault, or the moment that is shown. */
  #across({ at, fault }, i) {
    const y = this.y(i);
    return svg(
      "g",
      { class: fault ? "fault" : "now" },
      svg("text", { x: 4, y }, clock(at, 6)),
      svg("path", { d: `M${this.left} ${y}H${this.right}` }),
      svg("text", { x: this.right + 4, y }, fault ? short(fault.what, 40) : "now"),
    );
  }

  /** #sentAt is the height at which a packet leaves: the arrival that caused it, or between the rows around that time. */
  #sentAt(p, i) {
    const upTo = this.rows.findLastIndex((r, k) => k < i && r.at <= p.sent);
    const cause = this.rows.findLastIndex((r, k) => k <= upTo && r.packet?.arrivals.some((a) => a.peer === p.from && a.at === p.sent && a.at === r.at));
    return cause >= 0 ? this.y(cause) : this.y(upTo + (this.rows[upTo]?.at === p.sent ? 0 : 0.4));
  }

  #packet(p, i, pick) {
    const y = this.y(i);
    const from = { x: this.columns.get(p.from), y: this.#sentAt(p, i) };
    const state = p.arrivals.length ? "arrived" : i > this.rows.findIndex((r) => r.now) ? "flying" : "stuck";
    const targets = p.to ? [p.to] : p.arrivals.map((a) => a.peer).filter((n) => this.columns.has(n));
    const ends = targets.map((n) => ({ x: this.columns.get(n), y }));
    const arrows = ends.length > fanUpTo ? [] : ends.map((to) => this.#arrow(from, to, state));
    // A multicast leaves in a ring. One that many hear is a row of marks, and not a fan that hides the rest.
    if (!p.to) arrows.push(svg("circle", { cx: from.x, cy: from.y, r: this.unit * 0.3 }));
    if (ends.length > fanUpTo) arrows.push(svg("path", { class: "head", d: ends.map((to) => `M${to.x - 2} ${y - 2}h4v4h-4z`).join("") }));
    const kind = byWeight.find((k) => p.frames.some((f) => kindOf(f.verb) === k));
    const waited = i > 0 && state !== "flying" && p.end - this.rows[i - 1].at >= gapFrom;
    const label = `${state === "stuck" ? "✕ " : ""}${p.from}→${p.to || "all"} ${labelOf(p, kind)}`;
    return svg(
      "g",
      { class: `packet kind-${kind} ${state}`, onclick: () => pick({ ...p, state }) },
      svg("title", {}, label + (waited ? `, ${span(p.end - this.rows[i - 1].at)} after the row before` : "")),
      svg("rect", { x: 0, y: y - this.pitch / 2, width: this.width, height: this.pitch }),
      waited ? svg("path", { class: "gap", d: `M0 ${y - this.pitch * 0.62}H${this.width}` }) : null,
      svg("text", { x: 4, y, class: "time" }, state === "flying" ? "under way" : clock(p.end, 6)),
      arrows,
      svg("text", { x: this.right + 4, y, class: "label" }, label),
    );
  }

  #arrow(from, to, state) {
    const size = this.unit * 0.5;
    if (state === "stuck") {
      const x = from.x + (to.x - from.x) * 0.6;
      const r = size * 0.6;
      return [svg("path", { d: `M${from.x} ${from.y}L${x} ${to.y}` }), svg("path", { class: "cross", d: `M${x - r} ${to.y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}` })];
    }
    const angle = Math.atan2(to.y - from.y, to.x - from.x);
    const wing = (turn) => `L${to.x - size * Math.cos(angle + turn)} ${to.y - size * Math.sin(angle + turn)}`;
    return [svg("path", { d: `M${from.x} ${from.y}L${to.x} ${to.y}` }), svg("path", { class: "head", d: `M${to.x} ${to.y}${wing(0.45)}${wing(-0.45)}z` })];
  }
}

/** labelOf names a packet's frames by their verbs, those of its kind first. */
function labelOf(p, kind) {
  const counts = new Map();
  for (const f of p.frames) counts.set(f.verb, (counts.get(f.verb) ?? 0) + f.count);
  for (const verb of unlabelled) if (counts.size > 1) counts.delete(verb);
  const verbs = [...counts.keys()].sort((a, b) => (kindOf(b) === kind) - (kindOf(a) === kind));
  return verbs.map((verb) => plain(words[verb] ?? verb) + (counts.get(verb) > 1 ? "×" + counts.get(verb) : "")).join(" ");
}

/** aboutPacket is what the details say of a packet. */
export function aboutPacket(p, name) {
  const arrived = p.to ? `arrived after ${span(p.end - p.sent)}` : `heard by ${count(p.arrivals.length, "peer")}`;
  const how = { arrived, flying: "under way", stuck: "has not arrived: a fault holds it up, or the connection has ended" }[p.state];
  return [
    el("h2", {}, `${short(name(p.from), 30)} to ${p.to ? short(name(p.to), 30) : "all, by multicast"}`),
    el("p", {}, `sent at ${clock(p.sent, 6)}; ${how}`),
    el("ul.frames", {}, p.frames.map((f) => el("li", {}, el("code", {}, plain(f.text || f.verb)), f.count > 1 ? ` and ${f.count - 1} more` : null))),
  ];
}
