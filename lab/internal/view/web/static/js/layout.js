// Where dots stand. On rings a place depends on which peers and parts there are, never on links, so that the picture does
// not shuffle itself. Peers stand in the order of their numbers; when the mesh is in parts each part has rings of its
// own, so that parts drift apart and come back to where they were. The tree layout follows the eager links: see forest.js.

import { forest, forestOfMessage, treePlaces } from "./forest.js";

export const ringUpTo = 12; // peers; with more, the lines across a ring can no longer be followed
const leastRadius = 4;
const serviceRoom = 110; // pixels at the right, for the services that nodes use
const settle = 450; // ms that a division must last before dots move: parts come and go while peers start
const drift = 750; // ms that a dot takes to its place

const stiller = matchMedia("(prefers-reduced-motion: reduce)");

export class Layout {
  width = 0;
  height = 0;
  places = new Map(); // by number: {x, y, from: {x, y}, to: {x, y}, began}
  cells = []; // of parts: {x, y, rx, ry, peers, part}
  order = []; // the peers that come first on a ring, in their order; the others follow by number
  top = 0; // what lies above belongs to the toolbar
  parents = new Map(); // by number, in the tree layout: the peer above it
  #chosen = ""; // the kind that the user wants
  #peers = 0;
  #branches = new Map(); // by number: its parent in the mesh's own trees
  #senders = new Map(); // by number: its parent in the way of the selected message
  #hurry = false; // the user waits for the next arrangement
  #seen = null; // what was worked out of a store, which holds until its next batch
  radius = 14;
  scale = 1; // of the type
  #shape = "";
  #waiting = "";
  #since = 0;
  #group = new Map(); // by number: which cell it was in, for those who are in no part now

  /** kind is ring, tree or grid. */
  get kind() {
    return this.#chosen || (this.#peers > ringUpTo ? "tree" : "ring");
  }

  /** useTopology chooses the kind that shows a topology of nodes best. */
  useTopology(topology) {
    this.choose(topology === "grid" ? "grid" : topology.startsWith("tree") ? "tree" : "ring");
  }

  choose(kind) {
    this.#chosen = kind;
    this.#hurry = true;
    this.#seen = null;
  }

  /** follow takes the way of the selected message, which the tree layout shows where it differs from the mesh's tree. */
  follow(senders) {
    if (String([...senders]) === String([...this.#senders])) return;
    this.#senders = senders;
    this.#hurry = true;
    this.#seen = null;
  }

  /** clear forgets who stood where: another lab's peers may have the same numbers. */
  clear() {
    this.places.clear();
    this.#shape = "";
    this.#seen = null;
  }

  resize(width, height, top) {
    if (width === this.width && height === this.height && top === this.top) return;
    // The line above the picture comes with a cut, and the dots must still be seen to drift apart.
    this.#shape = width === this.width && this.#shape ? "resized" : "";
    this.#hurry = true;
    this.width = width;
    this.height = height;
    this.top = top;
  }

  /** #look finds the peers, parts and trees of a store, and their shape: a text that differs if places do. */
  #look(store) {
    if (this.#seen?.peers === store.peers && this.#seen.seq === store.seq) return this.#seen;
    const numbers = [...store.peers.keys()].sort((a, b) => a - b);
    this.#peers = numbers.length;
    const services = [...store.services.keys()].sort((a, b) => a - b);
    const parts = this.#parts(store);
    const forests = this.kind === "tree" ? this.#forests(store, numbers, parts) : null;
    const shape = JSON.stringify([this.kind, numbers, services, parts, forests?.map((f) => [...f.parents].sort())]);
    this.#seen = { peers: store.peers, seq: store.seq, numbers, services, parts, forests, shape };
    return this.#seen;
  }

  #forests(store, numbers, parts) {
    const forests = (parts.length ? parts : [numbers]).map((peers) => forest(store, peers, this.#branches));
    this.#branches = new Map(forests.flatMap((f) => [...f.parents]));
    return parts.length ? forests : [forestOfMessage(forests[0], this.#senders, numbers)];
  }

  /** arrange has every dot stand where it should, now or after a drift. It says whether something has changed. */
  arrange(store, now) {
    if (this.width < 10 || this.height < 10) return false;
    const { numbers, services, parts, forests, shape } = this.#look(store);
    const hurry = this.#hurry;
    this.#hurry = false;
    if (shape === this.#shape) {
      this.#waiting = "";
      return false;
    }
    const first = this.#shape === "" || this.places.size === 0;
    if (!first && shape !== this.#waiting) {
      this.#waiting = shape;
      this.#since = now;
    }
    const sameFolk = numbers.length + services.length === this.places.size && numbers.every((n) => this.places.has(n));
    if (!first && sameFolk && !hurry && now - this.#since < settle) return false;
    this.#shape = shape;
    this.#place(numbers, services, parts, forests, first ? -Infinity : now);
    return true;
  }

  /** pending says that dots may have to move though nothing else changes. */
  get pending() {
    return this.#waiting !== "";
  }

  /** #parts are the groups that are drawn apart. Whoever is in no part, being dead or paused, stays where it was. */
  #parts(store) {
    const parts = store.parts();
    if (parts.length < 2) {
      this.#group.clear();
      return [];
    }
    const cellOf = new Map();
    parts.forEach((p, i) => p.forEach((n) => cellOf.set(n, i)));
    const groups = parts.map((p) => [...p]);
    for (const n of store.peers.keys()) {
      if (cellOf.has(n)) {
        this.#group.set(n, parts[cellOf.get(n)][0]);
        continue;
      }
      // The part of its side of the cut, or that in which those are now whose company it had.
      const side = store.cut.find((g) => g.includes(n))?.find((k) => cellOf.has(k));
      const mate = side ?? this.#group.get(n);
      const i = mate !== undefined && cellOf.has(mate) ? cellOf.get(mate) : 0;
      groups[i].push(n);
    }
    return groups.map((g) => g.sort((a, b) => a - b));
  }

  #place(numbers, services, parts, forests, now) {
    const whole = { x: 0, y: this.top, w: this.width - (services.length ? serviceRoom * this.scale : 0), h: this.height };
    this.radius = size(numbers.length, this.width, this.height) * (numbers.length > ringUpTo ? 1 : this.scale);
    this.cells = [];
    this.parents = new Map(forests?.flatMap((f) => [...f.parents]));
    const at = forests ? this.#trees(parts, forests, whole) : this.kind === "grid" ? this.#grid(numbers, parts, whole) : this.#rings(numbers, parts, whole);
    services.forEach((n, i) => at.set(n, { x: (whole.w + this.width) / 2, y: whole.y + (whole.h * (i + 0.5)) / services.length }));
    for (const [n, spot] of at) this.#send(n, spot, now);
    for (const n of this.places.keys()) if (!at.has(n)) this.places.delete(n);
  }

  /** #grid fills the smallest square row by row, as the topology does. In a cut the dots stay, on tiles in the colour of their side. */
  #grid(numbers, parts, whole) {
    const columns = Math.ceil(Math.sqrt(numbers.length));
    const rows = Math.ceil(numbers.length / columns);
    const h = Math.min(whole.h / rows, (whole.w / columns) * 1.2);
    const w = Math.min(whole.w / columns, h * 1.5);
    const left = whole.x + (whole.w - w * (columns - 1)) / 2;
    const top = whole.y + (whole.h - h * (rows - 1)) / 2;
    const at = new Map(numbers.map((n, i) => [n, { x: left + w * (i % columns), y: top + h * Math.floor(i / columns) }]));
    this.cells = parts.flatMap((peers, part) => peers.map((n) => ({ ...at.get(n), rx: w / 2 - 2, ry: h / 2 - 2, peers: [n], part, square: true })));
    return at;
  }

  /** bend is how far aside the way between two dots runs: see curve. In a grid or a tree, a straight one could run through other dots. */
  bend(a, b) {
    if (this.kind === "grid") return [1, Math.ceil(Math.sqrt(this.#peers))].includes(Math.abs(a - b)) ? 0 : 60;
    if (this.parents.size) return this.isBranch(a, b) ? 0 : 60;
    return undefined;
  }

  #rings(numbers, parts, whole) {
    const home = new Map();
    const ordered = [...new Set([...this.order.filter((n) => numbers.includes(n)), ...numbers])];
    rings(numbers.length, whole, this.radius).at.forEach((spot, i) => home.set(ordered[i], spot));
    return parts.length > 1 ? this.#apart(parts, whole, home) : home;
  }

  /** #trees gives each part a cell for its tree, and shrinks the dots until all trees fit. */
  #trees(parts, forests, whole) {
    const cells = parts.length ? divide(parts.map((peers, part) => ({ peers, part })), whole) : [{ ...whole, part: 0 }];
    if (parts.length) this.cells = cells.map((c) => ({ x: c.x + c.w / 2, y: c.y + c.h / 2, rx: c.w / 2 - 4, ry: c.h / 2 - 2, peers: c.peers, part: c.part, square: true }));
    this.radius = Math.max(this.radius, 10); // at which a number can be read
    for (;;) {
      const trees = cells.map((c) => treePlaces(forests[c.part], c, this.radius));
      if (this.radius <= leastRadius || trees.every((t) => t.fits)) return new Map(trees.flatMap((t) => [...t.at]));
      this.radius = Math.max(leastRadius, this.radius - 0.5);
    }
  }

  /** isBranch reports whether the tree layout has one of two peers hang from the other. */
  isBranch(a, b) {
    return this.parents.get(a) === b || this.parents.get(b) === a;
  }

  /** #apart gives each part rings of its own, on the side where most of it is at home. */
  #apart(parts, whole, home) {
    const at = new Map();
    const groups = parts.map((peers, part) => ({ peers, part, middle: middle(peers.map((n) => home.get(n))) }));
    const side = whole.w >= whole.h ? "x" : "y";
    groups.sort((a, b) => Math.round(a.middle[side] - b.middle[side]) || a.part - b.part); // a rounding error must not swap the sides
    for (const c of divide(groups, whole)) {
      const spots = rings(c.peers.length, c, this.radius);
      const rx = Math.min(c.w / 2 - 4, spots.rx + this.radius * 2.1);
      const ry = Math.min(c.h / 2 - 4, spots.ry + this.radius * 2.1);
      this.cells.push({ x: c.x + c.w / 2, y: c.y + c.h / 2, rx, ry, peers: c.peers, part: c.part });
      for (const [n, spot] of turn(c, spots.at, home)) at.set(n, spot);
    }
    return at;
  }

  #send(n, to, now) {
    const p = this.places.get(n);
    if (!p || now === -Infinity || stiller.matches) {
      this.places.set(n, { ...to, from: to, to, began: -Infinity });
      return;
    }
    if (p.to.x === to.x && p.to.y === to.y) return;
    this.places.set(n, { x: p.x, y: p.y, from: { x: p.x, y: p.y }, to, began: now });
  }

  /** step moves the dots that are on their way, and says whether any is. */
  step(now) {
    let moving = false;
    for (const p of this.places.values()) {
      if (p.began === -Infinity) continue;
      const t = Math.min(1, (now - p.began) / drift);
      const e = t < 0.5 ? 4 * t * t * t : 1 - Math.pow(-2 * t + 2, 3) / 2;
      p.x = p.from.x + (p.to.x - p.from.x) * e;
      p.y = p.from.y + (p.to.y - p.from.y) * e;
      if (t === 1) p.began = -Infinity;
      moving = true;
    }
    return moving;
  }
}

const middle = (spots) => ({
  x: spots.reduce((s, p) => s + p.x, 0) / spots.length,
  y: spots.reduce((s, p) => s + p.y, 0) / spots.length,
});

/** turn deals a part's places out so that everybody is about in the direction in which it is at home. */
function turn(c, spots, home) {
  const direction = (p, from) => Math.atan2(p.y - from.y, p.x - from.x);
  const here = { x: c.x + c.w / 2, y: c.y + c.h / 2 };
  if (spots.length < 3 || spots.length > 40) return c.peers.map((n, i) => [n, spots[i]]);
  const peers = [...c.peers].sort((a, b) => direction(home.get(a), c.middle) - direction(home.get(b), c.middle));
  const places = [...spots].sort((a, b) => direction(a, here) - direction(b, here));
  let best = 0;
  let least = Infinity;
  for (let k = 0; k < peers.length; k++) {
    let off = 0;
    peers.forEach((n, i) => (off += 1 - Math.cos(direction(home.get(n), c.middle) - direction(places[(i + k) % places.length], here))));
    if (off < least) [least, best] = [off, k];
  }
  return peers.map((n, i) => [n, places[(i + best) % places.length]]);
}

/** size is a dot's radius, for so many of them. */
function size(n, w, h) {
  const room = Math.sqrt((w * h) / Math.max(1, n));
  return Math.max(6, Math.min(n > ringUpTo ? 19 : 32, room * 0.145, Math.min(w, h) * 0.068));
}

/** rings are places on ellipses in a cell: as few as there is room for, the outermost first. */
function rings(n, c, radius) {
  const pad = radius + Math.min(radius * 1.1, 22) + 6;
  const cx = c.x + c.w / 2;
  const cy = c.y + c.h / 2;
  let rx = Math.max(0, c.w / 2 - pad);
  let ry = Math.max(0, c.h / 2 - pad);
  // A ring that is much wider than high has its dots stand close at its ends.
  rx = Math.min(rx, ry * (n > 8 ? 1.75 : 1.35));
  ry = Math.min(ry, rx * 1.75);
  if (n === 1) return { at: [{ x: cx, y: cy }], rx: 0, ry: 0 };
  if (n <= 4) {
    rx = Math.min(rx, radius * 6.5);
    ry = Math.min(ry, radius * 6.5);
  }
  const around = (k) => Math.PI * (3 * (rx + ry) - Math.sqrt((3 * rx + ry) * (rx + 3 * ry))) * k;
  const scales = [1, 0.68, 0.38];
  let count = 1;
  const room = (k) => scales.slice(0, k).reduce((sum, s) => sum + around(s), 0);
  while (count < scales.length && room(count) / n < radius * 2.7) count++;
  const at = [];
  let left = n;
  for (let i = 0; i < count; i++) {
    const here = i === count - 1 ? left : Math.min(left, Math.round((n * around(scales[i])) / room(count)));
    left -= here;
    for (const a of angles(here, rx, ry, i % 2 ? 0.5 : 0)) {
      at.push({ x: cx + rx * scales[i] * Math.cos(a), y: cy + ry * scales[i] * Math.sin(a) });
    }
  }
  return { at, rx, ry };
}

/** angles have dots stand at even distances on an ellipse, from the top on. */
function angles(n, rx, ry, shift) {
  const steps = 360;
  const far = [0];
  for (let i = 1; i <= steps; i++) {
    const a = ((i - 0.5) / steps) * 2 * Math.PI;
    far.push(far[i - 1] + Math.hypot(rx * Math.sin(a), ry * Math.cos(a)));
  }
  const out = [];
  let i = 0;
  for (let k = 0; k < n; k++) {
    // Six stand with a flat side up, and no three lines cross in one point where that can be helped.
    const want = ((k + shift + 0.5) / n) * far[steps];
    while (i < steps && far[i + 1] < want) i++;
    out.push(((i + (want - far[i]) / (far[i + 1] - far[i] || 1)) / steps) * 2 * Math.PI - Math.PI);
  }
  return out;
}

/** divide gives each part a cell, larger ones more room: the list is halved by weight, again and again. */
function divide(groups, c) {
  if (groups.length === 1) return [{ ...c, ...groups[0] }];
  const weight = (g) => Math.pow(g.peers.length, 0.7) + 0.6;
  const total = groups.reduce((s, g) => s + weight(g), 0);
  let k = 1;
  let sum = weight(groups[0]);
  while (k < groups.length - 1 && sum + weight(groups[k]) / 2 < total / 2) sum += weight(groups[k++]);
  const share = sum / total;
  const [a, b] =
    c.w >= c.h
      ? [{ ...c, w: c.w * share }, { ...c, x: c.x + c.w * share, w: c.w * (1 - share) }]
      : [{ ...c, h: c.h * share }, { ...c, y: c.y + c.h * share, h: c.h * (1 - share) }];
  return [...divide(groups.slice(0, k), a), ...divide(groups.slice(k), b)];
}
