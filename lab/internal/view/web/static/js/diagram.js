// The tab "frames": a space-time diagram of what simulated peers send. Each peer has a line, and time runs down. Each arrival
// has a row of its own, since a hop takes microseconds and a timeout seconds: no linear axis shows both.

import { $, el, fill, set, svg } from "./dom.js";
import { client } from "./store.js";
import { clock, count, label, plain, ranges, short, span } from "./text.js";

const askEvery = 200; // ms between two drawings while time passes
const rowsAtRest = 150; // that can be scrolled back while it does not
const gapFrom = 20; // ms between two rows from which the gap is marked
const fanUpTo = 12; // receivers of a multicast that get an arrow each

const pen = document.createElement("canvas").getContext("2d"); // it only measures texts

export class Diagram extends EventTarget {
  #asking = false;
  #asked = ""; // what the drawing answers
  #drawn = "";

  constructor(lab, replay, dots, store, kinds) {
    super();
    this.lab = lab;
    this.replay = replay;
    this.dots = dots;
    this.store = store;
    this.kinds = kinds;
    setInterval(() => this.show(), askEvery);
  }

  async show() {
    if ($("frames").hidden || document.hidden || this.#asking || !this.lab.connected) return;
    const { replay } = this;
    const box = $("frames-box");
    const unit = parseFloat(getComputedStyle(box).fontSize);
    const rows = replay.moving ? Math.max(1, Math.floor(box.clientHeight / (unit * 1.5))) : rowsAtRest;
    // A paused simulator still sends what a user has it send.
    const asked = JSON.stringify([replay.live ? this.store.seq : replay.at, rows, this.kinds.filter, box.clientWidth, box.clientHeight, unit]);
    if (asked === this.#asked && !replay.moving && !this.lab.ofNodes) return; // nodes also send while time stands still
    this.#asking = true;
    try {
      this.#draw(await this.lab.frames(replay.live ? null : replay.at, rows, this.kinds.filter), unit);
      this.#asked = asked;
    } catch (e) {
      set($("frames-note"), plain(e.message));
    }
    this.#asking = false;
  }

  #draw(view, unit) {
    const box = $("frames-box");
    const store = this.replay.live ? this.store : this.replay.store;
    // How the mesh came up is no part of a lesson whose captions begin later.
    const begins = this.lab.lesson?.captions?.[0].at;
    const told = view.packets.filter((p) => !(begins <= view.at) || p.due >= begins);
    const packets = told.map((p) => ({ ...p, ...this.kinds.describe(p), arrivals: p.arrivals ?? [], end: p.arrivals?.[0]?.at ?? p.due }));
    const chosen = this.dots.selected;
    const involved = new Set(packets.flatMap((p) => (p.to ? [p.from, p.to] : p.from)));
    const peers = [...new Set([...store.peers.keys(), ...involved])].filter((n) => !chosen.size || chosen.has(n) || involved.has(n)).sort((a, b) => a - b);
    set($("frames-note"), note(view, chosen));
    const faults = [...this.store.faults.values()].filter((f) => f.at <= view.at && f.at >= (told.length < view.packets.length ? begins : (packets[0]?.end ?? 0)));
    const down = peers.filter((n) => n !== client && !this.store.services.has(n) && !store.peers.get(n)?.alive);
    const look = JSON.stringify([packets.map((p) => [p.n, p.names, p.arrivals.length, p.lost, p.end > view.at]), faults.length, peers, down, box.clientWidth, box.clientHeight, unit]);
    if (look !== this.#drawn) {
      this.#drawn = look;
      const sheet = new Sheet(box, unit, peers, rowsOf(packets, faults, view.at));
      fill($("frames-peers"), sheet.heading(down));
      fill(box, sheet.draw((p) => this.dispatchEvent(new CustomEvent("pick", { detail: p }))));
      box.scrollTop = box.scrollHeight;
    }
    set(box.querySelector(".now text"), clock(view.at, 6));
  }
}

const nameOf = (n) => (n === client ? "c" : label(n));

/** endOf names one end of a packet. All clients share a line of the diagram, but each has its own name. */
const endOf = (p, n) => (n === client && p.client ? plain(p.client) : nameOf(n));

// The page draws all digits equally wide, which a canvas cannot do.
const widthOf = (text) => pen.measureText(text.replace(/\d/g, "0")).width;

function note(view, chosen) {
  const flying = view.packets.filter((p) => !p.arrivals?.length && p.due > view.at).length;
  return [
    chosen.size ? `Only the frames of ${ranges([...chosen])}.` : "",
    view.in_flight > flying && `${view.in_flight - flying} more are in flight.`,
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
  constructor(box, unit, peers, rows) {
    const width = box.clientWidth;
    this.width = width;
    this.unit = unit;
    this.peers = peers;
    this.rows = rows;
    pen.font = `650 ${unit}px ${getComputedStyle(box).fontFamily}`;
    this.pitch = unit * 1.5;
    this.left = widthOf(clock(rows.at(-1).at, 6)) + 6; // for times
    // The rest is for labels, and has room for the shortest form of each.
    const least = Math.max(widthOf(`${nameOf(peers.at(-1))}→${nameOf(peers.at(-1))} WELCOME`), ...rows.map((r) => (r.packet ? widthOf(listsOf(r.packet).at(-1)) : 0)));
    this.right = width - Math.max(least + 8, width * 0.3);
    this.column = (this.right - this.left) / Math.max(1, peers.length);
    this.columns = new Map(peers.map((n, i) => [n, this.left + (i + 0.5) * this.column]));
    // Scrolled to its end, the sheet begins with a whole row.
    this.height = (rows.length + 0.4) * this.pitch + (box.clientHeight % this.pitch);
  }

  y(row) {
    return (row + 0.9) * this.pitch;
  }

  /** #fit is the first of some texts that has room right of the lines. If none has, it is the last one, shortened. */
  #fit(texts) {
    const fits = (text) => widthOf(text) <= this.width - this.right - 6;
    const last = texts.at(-1);
    let text = texts.find(fits) ?? last;
    for (let most = last.length - 1; most > 1 && !fits(text); most--) text = short(last, most);
    return text;
  }

  heading(down) {
    const counted = this.peers.filter((n) => /\d/.test(nameOf(n))); // the client and the services always have their names
    const every = [1, 2, 5, 10, 20, 50].find((k) => k * this.column >= widthOf(nameOf(counted.at(-1))) + 6) ?? 100;
    const number = (n) => svg("text", { x: this.columns.get(n), y: this.unit * 1.1, class: down.includes(n) ? "peer down" : "peer" }, nameOf(n));
    const title = (x, text) => svg("text", { x, y: this.unit * 1.1, class: "time" }, text);
    const numbers = this.peers.filter((n) => (counted.indexOf(n) + 1) % every === 0).map(number);
    return svg("svg", { width: this.width, height: this.pitch }, title(4, "arrived"), numbers, title(this.right + 4, "frames"));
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
      svg("text", { x: this.right + 4, y }, fault ? this.#fit([short(fault.what, 40), short(fault.what.split(" ")[0], 40)]) : "now"),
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
    const waited = i > 0 && state !== "flying" && p.end - this.rows[i - 1].at >= gapFrom;
    // Where the label is too long, it counts the last names. Then it leaves out the peers, which the arrow shows too.
    const lists = listsOf(p);
    const labels = [...lists.map((list) => `${endOf(p, p.from)}→${p.to ? endOf(p, p.to) : "all"} ${list}`), lists.at(-1)];
    return svg(
      "g",
      { class: `packet kind-${p.kind} ${state}`, onclick: () => pick({ ...p, state }) },
      svg("title", {}, labels[0] + (waited ? `, ${span(p.end - this.rows[i - 1].at)} after the row before` : "")),
      svg("rect", { x: 0, y: y - this.pitch / 2, width: this.width, height: this.pitch }),
      waited ? svg("path", { class: "gap", d: `M0 ${y - this.pitch * 0.62}H${this.width}` }) : null,
      svg("text", { x: 4, y, class: "time" }, state === "flying" ? "in flight" : clock(p.end, 6)),
      arrows,
      svg("text", { x: this.right + 4, y, class: "label" }, this.#fit(labels)),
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

/** listsOf are the ways to name a packet's frames, the longest first: "HELLO WELCOME", "HELLO +1". */
const listsOf = ({ names }) => names.map((_, left) => names.slice(0, names.length - left).join(" ") + (left ? " +" + left : ""));

/** aboutPacket is what the details say of a packet. */
export function aboutPacket(p, name) {
  const end = (n) => short(n === client && p.client ? `${name(n)} ${plain(p.client)}` : name(n), 30);
  const arrived = p.to && p.end === p.sent ? "arrived at once" : p.to ? `arrived after ${span(p.end - p.sent)}` : `received by ${count(p.arrivals.length, "peer")}`;
  const how = { arrived, flying: "in flight", stuck: p.discarded ? "never read: its connection has ended" : "has not arrived: a fault holds it up, or the connection has ended" }[p.state];
  return [
    el("h2", {}, `${end(p.from)} to ${p.to ? end(p.to) : "all, by multicast"}`),
    el("p", {}, `sent at ${clock(p.sent, 6)}; ${p.lost ? "dropped: " + plain(p.lost) : how}`),
    el("ul.frames", {}, p.frames.map((f) => el("li", {}, el("code", {}, plain(f.text || f.verb)), f.count > 1 ? ` and ${f.count - 1} more` : null))),
  ];
}
