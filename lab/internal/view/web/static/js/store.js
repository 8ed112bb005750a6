// What is known of the mesh: a State, and the Batches that change it. Live and replay have one each.

const most = { messages: 300, events: 800, discoveries: 300, heals: 300, faults: 100, answers: 4096 };

/** client stands for the lab's client in a frame, where a node has its number. */
export const client = -1;

/** key is a pair of peers. */
export const key = (a, b) => (a < b ? a + "-" + b : b + "-" + a);

export class Store extends EventTarget {
  #names = new Map(); // also of peers that have left: events still name them

  constructor() {
    super();
    this.clear();
  }

  clear() {
    this.seq = 0;
    this.at = 0;
    this.#names.clear();
    this.peers = new Map();
    this.links = new Map();
    this.cut = [];
    this.figures = null;
    this.grid = null; // which peer has which of the newest messages
    this.fates = new Map(); // by number: what has become of a message that no living peer has
    this.tables = null; // the peers' values
    this.pace = null; // of a simulator
    this.welcome = {}; // what the first view links to and suggests
    this.personTraces = []; // the trace IDs of the last messages that people have sent
    this.services = new Map(); // by number: the key-value stores that nodes use, as peers
    this.latest = {}; // by node: its last answer
    for (const k of Object.keys(most)) this[k] = new Map();
    this.order = {}; // of each list, its keys, the oldest first
    for (const k of Object.keys(most)) this.order[k] = [];
  }

  /** state begins anew. What lists hold that the state does not is kept: it has happened all the same. */
  state(s) {
    this.seq = s.seq;
    this.at = s.at;
    this.peers = new Map();
    this.#peers(s.peers);
    const before = this.links;
    this.links = new Map();
    for (const l of s.links ?? []) {
      const k = key(l.from, l.to);
      this.links.set(k, { ...l, born: before.has(k) ? before.get(k).born : -Infinity });
    }
    this.cut = s.cut ?? [];
    this.figures = s.figures ?? this.figures;
    this.#held(s);
    this.lists(s);
    this.tell("state", { messages: s.messages ?? [] });
  }

  /** batch changes it; now is when, on the clock of frames. Of one that is known already nothing is new. */
  batch(b, now) {
    if (b.seq <= this.seq) return;
    this.seq = b.seq;
    this.at = b.at;
    this.#peers(b.peers);
    const gone = [];
    for (const l of b.gone ?? []) {
      const k = key(l.from, l.to);
      const was = this.links.get(k);
      if (was) gone.push(was);
      this.links.delete(k);
    }
    const fresh = new Set(b.new ?? []);
    (b.links ?? []).forEach((l, i) => {
      const k = key(l.from, l.to);
      const was = this.links.get(k);
      this.links.set(k, { ...l, born: fresh.has(i) || !was ? now : was.born });
    });
    if (b.cut) this.cut = b.cut;
    if (b.figures) this.figures = b.figures;
    this.#held(b);
    this.lists(b);
    this.tell("batch", { batch: b, gone, messages: b.messages ?? [], at: now });
  }

  /** #peers takes new views of peers. One that has left has no place any more. */
  #peers(list) {
    for (const p of list ?? []) {
      this.#names.set(p.number, p.name);
      if (p.left) this.peers.delete(p.number);
      else this.peers.set(p.number, p);
    }
  }

  #held({ grid, tables, pace, workload, welcome, person_traces: personTraces }) {
    if (workload) this.#workload(workload);
    this.tables = tables ?? this.tables;
    this.pace = pace ?? this.pace;
    this.welcome = welcome ?? this.welcome;
    this.personTraces = personTraces ?? this.personTraces;
    if (!grid) return;
    this.grid = grid;
    this.fates = new Map(Object.entries(grid.now ?? {}).flatMap(([fate, numbers]) => numbers.map((n) => [n, fate])));
  }

  #workload({ services, latest }) {
    this.latest = latest;
    for (const [key, name] of Object.entries(services)) this.services.set(Number(key), { number: Number(key), name, alive: true, paused: false, root: false, unreachable: false, service: true });
  }

  lists(b) {
    for (const m of b.messages ?? []) {
      const was = this.messages.get(m.n);
      if (was && !m.hops) m.hops = was.hops;
    }
    for (const k of Object.keys(most)) {
      for (const v of b[k] ?? []) {
        const id = k === "events" ? (v.kind === "log" ? "l" : "e") + v.n : v.n;
        if (!this[k].has(id)) this.#place(k, id, v.at);
        this[k].set(id, v);
      }
      while (this.order[k].length > most[k]) this[k].delete(this.order[k].shift());
    }
  }

  /** #place puts what is new by its time: the lab tells again of old things that this has let go of. */
  #place(k, id, at) {
    const order = this.order[k];
    let i = order.length;
    while (i > 0 && this[k].get(order[i - 1]).at > at) i--;
    order.splice(i, 0, id);
  }

  tell(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
    this.dispatchEvent(new CustomEvent("change", { detail }));
  }

  name(n) {
    if (n === client) return "the client";
    return this.#names.get(n) ?? this.services.get(n)?.name ?? (n ? "peer-" + n : "an unknown peer");
  }

  /**
   * parts are the members of each part, in the order of the parts' numbers.
   * Without a cut, peers that have just started are no part of their own.
   */
  parts() {
    const parts = new Map();
    for (const p of this.peers.values()) {
      if (p.part) parts.set(p.part, [...(parts.get(p.part) ?? []), p.number]);
    }
    const all = [...parts.entries()].sort((a, b) => a[0] - b[0]).map((e) => e[1]);
    return this.cut.length > 1 ? all : all.filter((part) => !part.every((n) => this.peers.get(n).joining));
  }

  /** last is the newest of a list. What the lab has a peer say, to see whether messages flow, is no news. */
  last(k) {
    for (let i = this.order[k].length - 1; i >= 0; i--) {
      const v = this[k].get(this.order[k][i]);
      if (!v.probe) return v;
    }
  }
}
