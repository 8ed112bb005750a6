// Pause, slow down and step. At the present these move the simulator itself; in the past, and in a lesson, they move the slider.
// Where no frames are known, or a message is selected while the simulator runs, a step is one hop of that message.

import { $select } from "./controls.js";
import { $, el, fill, set } from "./dom.js";
import { skipped } from "./kinds.js";

const speeds = [1, 0.1, 0.01, 0.001, 0.0001];

export class Pace extends EventTarget {
  #steps = Promise.resolve(); // one after the other, however fast the key is pressed
  #waiting = 0;

  constructor({ lab, store, replay, kinds, hands, route, detail, lesson }) {
    super();
    this.lab = lab;
    this.store = store;
    this.replay = replay;
    this.kinds = kinds;
    this.hands = hands;
    this.route = route;
    this.detail = detail;
    this.lesson = lesson;
    fill($("speed"), speeds.map((s) => el("option", { value: s }, s === 1 ? "full speed" : `${Math.round(1 / s).toLocaleString("en")}× slower`)));
    $("speed").addEventListener("change", () => this.#slow(Number($select("speed").value)));
    $("pause").addEventListener("click", () => this.toggle());
    $("step-back").addEventListener("click", () => this.step(-1));
    $("step-on").addEventListener("click", () => this.step(1));
    route.addEventListener("change", () => this.show());
  }

  get simulated() {
    return this.replay.simulated;
  }

  get #byHops() {
    return !this.simulated || Boolean(this.route.account && this.replay.live && this.replay.moving);
  }

  /** toggle pauses the simulator, or lets it run. Where there is none to pause, it plays the past. */
  toggle() {
    if (!this.replay.live || !this.store.pace) return this.replay.play();
    return this.#change(() => this.lab.setPace({ paused: !this.store.pace.paused }));
  }

  #slow(speed) {
    if (this.replay.live) return this.#change(() => this.lab.setPace({ speed }));
    this.replay.speed = speed;
    this.replay.show();
  }

  /** step goes one step on, or back. */
  step(by) {
    if (this.#waiting > 3) return;
    this.#waiting++;
    this.#steps = this.#steps.then(async () => {
      await (this.#byHops ? this.#hop(by) : this.#frame(by)).catch((e) => this.hands.tell(e.message, true));
      this.#waiting--;
      this.dispatchEvent(new Event("step"));
    });
  }

  /** #hop goes through the selected message. If none is selected, it begins with the newest at its publisher. */
  async #hop(by) {
    const { route, detail } = this;
    if (route.account) return route.go(by > 0 && route.whole ? 0 : route.step + by);
    const newest = detail.shown.last("messages");
    if (!newest) return;
    await detail.message(newest);
    route.go(0);
  }

  /** #frame goes to the next frame that arrives, or to the one before. It stops at each caption of a lesson. */
  async #frame(by) {
    const { replay, lab } = this;
    const filter = this.kinds.filter;
    if (replay.live && by > 0) {
      return this.#change(async () => {
        const moment = await lab.step(filter);
        const none = lab.ofNodes ? "No message of the types and nodes that are shown is in flight." : "No frame of the kinds that are shown has arrived in ten seconds.";
        return { ...moment, text: moment.arrived ? "" : none };
      });
    }
    replay.pause();
    const caption = this.lesson.captionFrom(replay.at, by);
    // From the start of a caption, the way back leads through the frames that the one before is about.
    if (by < 0 && caption && caption !== this.lesson.caption) filter.skip = skipped(caption.frames);
    const view = await lab.frames(replay.live ? null : replay.at, 1, filter);
    const stops = [by > 0 ? view.after : view.before, caption?.at].filter(Boolean);
    if (stops.length) await replay.go(by > 0 ? Math.min(...stops) : Math.max(...stops));
    else if (by > 0) await replay.goLive();
  }

  #change(request) {
    return this.hands.ask(async () => ({ text: "", ...(await request()) })).finally(() => this.show());
  }

  show() {
    const { replay, store, route } = this;
    const byHops = this.#byHops;
    if (!byHops && route.account && !route.whole) route.go(Infinity); // the clock alone says how far it has come
    const pauses = replay.live && this.simulated;
    $("speed").hidden = $("tab-frames").hidden = !this.simulated;
    $("pause").hidden = !pauses;
    $("play").hidden = pauses;
    $("pause").setAttribute("aria-pressed", String(Boolean(store.pace?.paused)));
    set($("pause"), store.pace?.paused ? "run" : "pause");
    $("stepper").hidden = byHops && !route.account && !this.detail.shown.last("messages");
    set($("step-on"), byHops ? "next hop ›" : "next frame ›");
    $("step-back").setAttribute("aria-disabled", String(byHops && !(route.account && route.step > 0)));
    const speed = String(replay.pace);
    if ($select("speed").value !== speed) $select("speed").value = speed; // else an open list would jump back
  }
}

/** saidOfPace is how the present is called in the page's top line. */
export const saidOfPace = (pace) => (pace?.paused ? "❚❚ paused" : pace?.speed < 1 ? "● live, slowed down" : "● live");
