// The switch between the tree and flooding, which simulated peers have, and what each of the two costs.

import { $, set } from "./dom.js";
import { copiesOf } from "./strip.js";

const kinds = ["plumtree", "flood"];
const kept = 10; // messages of each kind over which copies are counted

export class Broadcast {
  #since = Infinity; // by the lab's clock: messages that are older may have been spread the other way
  #recent = new Map(kinds.map((kind) => [kind, new Map()])); // of each kind, its newest messages by number

  constructor(lab, store, hands) {
    this.lab = lab;
    this.store = store;
    this.hands = hands;
    for (const kind of kinds) $("broadcast-" + kind).addEventListener("click", () => this.choose(kind));
    lab.addEventListener("broadcast", () => {
      this.#since = lab.connected ? store.at : Infinity; // or from the first state on
      this.#show();
    });
    lab.addEventListener("another", () => this.#recent.forEach((messages) => messages.clear()));
    store.addEventListener("change", (e) => this.#count(e.detail.messages));
  }

  /** choose switches the peers; without a kind, to the other one. */
  choose(kind = this.lab.broadcast === "flood" ? "plumtree" : "flood") {
    const text = kind === "flood" ? "Every peer passes every message to all of its neighbors." : "Messages travel along the tree. The lazy links carry only sequence numbers.";
    return this.hands.ask(() => this.lab.setBroadcast(kind).then(() => ({ text })));
  }

  #count(messages) {
    this.#since = Math.min(this.#since, this.store.at);
    const recent = this.#recent.get(this.lab.broadcast);
    if (!recent || !messages.length) return;
    for (const m of messages) if (m.at > this.#since && m.traced && m.heard) recent.set(m.n, m);
    while (recent.size > kept) recent.delete(Math.min(...recent.keys()));
    this.#show();
  }

  #show() {
    $("broadcast").hidden = !this.lab.broadcast;
    const compares = this.#recent.get("flood").size > 0; // by itself the tree's figure says nothing
    for (const kind of kinds) {
      $("broadcast-" + kind).setAttribute("aria-pressed", String(this.lab.broadcast === kind));
      const copies = copiesOf([...this.#recent.get(kind).values()]);
      set($("copies-" + kind), copies && compares ? copies.toFixed(1) : "");
    }
  }
}
