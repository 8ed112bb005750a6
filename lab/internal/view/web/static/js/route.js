// The selected message in the picture: which peers have it, and over which links it came, up to some hop.

import { holdings } from "./holding.js";

export class Route extends EventTarget {
  account = null; // the lab's account of the message; null if none is selected
  hops = 0; // of its longest way
  #step = Infinity; // the last hop that is shown; Infinity also shows hops that are still to come
  #hop = new Map(); // by peer: at which hop it got the message

  /** show selects a message, or takes a newer account of the selected one. */
  show(account) {
    if (account.id !== this.account?.id) this.#step = Infinity;
    this.account = account;
    this.#count();
    this.#tell();
  }

  clear() {
    if (!this.account) return;
    this.account = null;
    this.#tell();
  }

  /** #count finds each peer's hop. Without the span that names its sender the hop is unknown, and the peer is shown last. */
  #count() {
    this.#hop.clear();
    for (const t of this.account.tree) {
      const hop = t.depth === 0 ? 0 : t.from ? (this.#hop.get(t.from) ?? Infinity) + 1 : Infinity;
      if (!this.#hop.has(t.peer)) this.#hop.set(t.peer, hop);
    }
    const all = [...this.#hop.values()];
    this.hops = Math.max(0, ...all.filter(Number.isFinite));
    this.unknown = all.filter((hop) => hop === Infinity).length;
    this.last = this.hops + (this.unknown ? 1 : 0);
  }

  get step() {
    return Math.min(this.#step, this.last);
  }

  /** whole reports whether everything is shown. */
  get whole() {
    return this.#step >= this.last;
  }

  /** go shows the message after so many hops. */
  go(step) {
    if (!this.account) return;
    const before = this.step;
    this.#step = step >= this.last ? Infinity : Math.max(0, step);
    const forward = this.step === before + 1;
    this.#tell(forward ? this.arrows().filter((a) => a.hop === this.step && a.how !== "duplicate") : []);
  }

  /** senders is from which peer each peer got the message: 0 for the publisher, and where that is unknown. */
  senders() {
    const senders = new Map();
    for (const t of this.account?.tree ?? []) if (t.peer && !senders.has(t.peer)) senders.set(t.peer, senders.has(t.from) ? t.from : 0);
    return senders;
  }

  #reached(hop) {
    return this.whole || hop <= this.#step;
  }

  /** arrows are the copies that were sent so far: {from, to, hop, how}. Duplicates come first, so that they lie beneath. */
  arrows() {
    const tree = this.account?.tree ?? [];
    const arrow = (from, to, how) => ({ from, to, how, hop: (this.#hop.get(from) ?? Infinity) + 1 });
    const duplicates = tree.flatMap((t) => (t.copies ?? []).map((c) => arrow(c.from, t.peer, "duplicate")));
    const deliveries = tree.filter((t) => t.depth > 0 && t.from).map((t) => arrow(t.from, t.peer, t.how));
    return [...duplicates.filter((a) => this.#reached(this.#hop.get(a.to))), ...deliveries].filter((a) => this.#reached(a.hop));
  }

  /** peers says of each peer that the message concerns how it stands: {state, copies}. */
  peers() {
    const peers = new Map();
    if (!this.account) return peers;
    for (const [n, hop] of this.#hop) peers.set(n, { state: hop === 0 ? "source" : this.#reached(hop) ? "has" : "awaits", copies: 1 });
    for (const x of this.account.missing) peers.set(x.peer, { state: x.expired || x.gone ? "never" : "lacks", copies: 0 });
    for (const a of this.arrows()) if (a.how === "duplicate") peers.get(a.to).copies++;
    // The way is in the past. At its end the peers show what they have now.
    [...(this.whole ? (this.account.held ?? "") : "")].forEach((letter, i) => {
      if ("pdrxo".includes(letter)) peers.set(i + 1, { state: holdings[letter].state, copies: 0, reached: this.#hop.get(i + 1) });
    });
    return peers;
  }

  /** #tell says that something has changed, and which deliveries a step forward has added. */
  #tell(added = []) {
    this.dispatchEvent(new CustomEvent("change", { detail: added }));
  }
}
