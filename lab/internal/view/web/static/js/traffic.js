// Background traffic: the running peers publish in turn, for as long as this page is open.

import { $ } from "./dom.js";

const every = 500; // ms between two messages: each can still be followed by eye

export class Traffic {
  #timer = 0;
  #sent = 0;
  #peer = 0; // that published last
  #busy = new Set(); // peers that have not answered yet: each has one request at most

  constructor(lab, store, hands) {
    this.lab = lab;
    this.store = store;
    this.hands = hands;
    $("traffic").addEventListener("click", () => this.toggle());
    lab.addEventListener("another", () => this.#set(false));
  }

  get on() {
    return this.#timer !== 0;
  }

  toggle() {
    const why = this.on ? "" : this.lab.why("send");
    if (why) return this.hands.tell(why, true);
    this.#set(!this.on);
  }

  #set(on) {
    clearInterval(this.#timer);
    this.#timer = on ? setInterval(() => this.#send(), every) : 0;
    $("traffic").setAttribute("aria-pressed", String(on));
    if (on) this.#send();
  }

  async #send() {
    const peer = this.#next();
    // A browser has six connections to a server. Peers that hang must not take those of the buttons.
    if (!peer || !this.lab.connected || this.#busy.size >= 2) return;
    this.#peer = peer;
    this.#busy.add(peer);
    try {
      await this.lab.sendTraffic(peer, this.lab.workload === "g-counter" ? "1" : "traffic " + ++this.#sent);
    } catch (e) {
      this.hands.tell("background traffic: " + e.message, true);
    }
    this.#busy.delete(peer);
  }

  #next() {
    const able = [...this.store.peers.values()].filter((p) => p.alive && !p.paused && !p.unreachable && !p.visitor && !this.#busy.has(p.number));
    const numbers = able.map((p) => p.number).sort((a, b) => a - b);
    return numbers.find((n) => n > this.#peer) ?? numbers[0];
  }
}
