// A failed run of a user's own nodes (lab replay). It is shown as a lesson is, from its first failure on, or from the fault that led to it.

import { $, set } from "./dom.js";
import { Example, momentOf } from "./example.js";
import { isClientRead } from "./kinds.js";
import { client } from "./store.js";
import { clock, count } from "./text.js";

const sameInstant = 0.002; // ms; times are rounded to the microsecond

export class Run {
  constructor({ lab, store, replay, lists, kinds, detail, pace }) {
    this.lab = lab;
    this.replay = replay;
    this.lists = lists;
    this.kinds = kinds;
    this.detail = detail;
    if (!lab.inRun) return;
    document.body.classList.add("run");
    const example = new Example(replay);
    example.addEventListener("pick", (/** @type {CustomEvent} */ e) => this.#toMoment(momentOf(e.detail), e.detail.node));
    const opensElsewhere = new URLSearchParams(location.search).has("at");
    lab.addEventListener("lesson", () => {
      const { failure, examples, omitted, kept_from, kept_until } = lab.lesson;
      // It is marked where faults are: on the slider, and in the diagram.
      store.lists({ faults: [{ n: 0, at: failure.at, kind: "failure", what: "failure", peers: [], heals: [] }] });
      if (omitted) set($("run-omitted"), `Only the messages from ${clock(kept_from)} to ${clock(kept_until)} are kept, and ${count(omitted, "other")} are not.`);
      kinds.show({ client: true });
      example.offer(examples, failure.text);
      if (opensElsewhere) return;
      if (failure.fault_at) this.#toMoment(failure.fault_at, 0);
      else this.#toFailure();
    });
    $("run-failure").addEventListener("click", () => {
      example.show(0);
      this.#toFailure();
    });
    pace.addEventListener("step", () => detail.follows && this.#showPacket(kinds.filter));
  }

  #toFailure() {
    const { at, node } = this.lab.lesson.failure;
    return this.#toMoment(at, node);
  }

  /** #toMoment shows a value that was broadcast then, or else the node's last message. A read counts only if it was sent at that instant. */
  async #toMoment(at, node) {
    this.lists.open("frames");
    await this.replay.stopAt(at);
    const value = [...this.replay.store.messages.values()].find((m) => Math.abs(m.at - at) < sameInstant);
    if (value) {
      this.kinds.show({ text: value.text.split(" ").at(-1) });
      return this.detail.message(value);
    }
    // Another node may answer a client on behalf of the one that was asked.
    const newest = await this.#lastPacket({ client: true, reads: true, peers: [] });
    const answersNow = newest?.to === client && at - newest.sent < sameInstant;
    const filter = { client: true, peers: node && !answersNow ? [node] : [] };
    const last = await this.#lastPacket({ ...filter, reads: true });
    const reads = Boolean(last) && isClientRead(last) && at - last.sent < sameInstant;
    this.kinds.show({ text: "", reads });
    await this.#showPacket({ ...filter, reads });
  }

  /** #lastPacket is the last message that has arrived or was dropped, if there is one. */
  async #lastPacket(filter) {
    const view = await this.lab.frames(this.replay.at, 1, filter).catch(() => null); // the diagram asks too, and shows the error
    return view?.packets.find((p) => p.arrivals?.length || p.due <= view.at);
  }

  async #showPacket(filter) {
    const packet = await this.#lastPacket(filter);
    if (!packet) return;
    const end = packet.arrivals?.[0]?.at;
    this.detail.packet({ ...packet, end, state: end ? "arrived" : "stuck" });
  }
}
