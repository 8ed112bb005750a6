// Which peers have the newest message. The picture shows that while time is slow or stands still, unless a message is selected.

import { holdings } from "./holding.js";

export class Newest extends EventTarget {
  #account = null; // it says when each duplicate came
  #asked = "";

  constructor(lab, replay) {
    super();
    this.lab = lab;
    this.replay = replay;
  }

  /** peers says of each peer that has the message, or had it, how it stands: {state, copies}. */
  peers(store) {
    const peers = new Map();
    const m = store.last("messages");
    if (!m || this.replay.realTime) return peers;
    const held = store.grid?.rows.find((row) => row.n === m.n)?.held ?? "";
    [...held].forEach((letter, i) => {
      const state = letter === "h" && m.from === i + 1 ? "source" : holdings[letter].state;
      if (!"!-".includes(letter)) peers.set(i + 1, { state, copies: 1 });
    });
    if (m.copies) this.#learn(m);
    if (this.#account?.id !== m.id) return peers;
    const until = this.replay.live ? Infinity : this.replay.at;
    for (const t of treeUntil(this.#account, m, until)) {
      if (peers.has(t.peer)) peers.get(t.peer).copies += t.copies.length;
    }
    return peers;
  }

  async #learn(m) {
    const asked = m.id + " " + m.copies;
    if (asked === this.#asked) return;
    this.#asked = asked;
    const account = await this.lab.explain(m.id).catch(() => null); // the details ask too, and show the error
    if (asked !== this.#asked) return;
    this.#account = account;
    this.dispatchEvent(new Event("change"));
  }
}

/** treeUntil is the deliveries of the message m up to a moment, each with its duplicates up to then. */
export function treeUntil(account, m, until) {
  const made = (x) => m.at + x.at_ms <= until + 0.0015; // both times are rounded to the microsecond
  return account.tree.filter(made).map((t) => ({ ...t, copies: (t.copies ?? []).filter(made) }));
}
