// Pause, slow down and step. At the present these move the simulator itself; in the past, and in a lesson, they move the slider.

import { $, el, fill, set } from "./dom.js";

const speeds = [1, 0.1, 0.01, 0.001, 0.0001];

export class Pace {
  #steps = Promise.resolve(); // one after the other, however fast the key is pressed
  #waiting = 0;

  constructor({ lab, store, replay, diagram, hands }) {
    Object.assign(this, { lab, store, replay, diagram, hands });
    fill($("speed"), speeds.map((s) => el("option", { value: s }, s === 1 ? "full speed" : `${Math.round(1 / s).toLocaleString("en")}× slower`)));
    $("speed").addEventListener("change", () => this.#slow(Number($("speed").value)));
    $("pause").addEventListener("click", () => this.toggle());
    $("frame-back").addEventListener("click", () => this.step(-1));
    $("frame-on").addEventListener("click", () => this.step(1));
  }

  /** simulated reports whether there are frames to step through. */
  get simulated() {
    return Boolean(this.lab.lesson || this.store.pace);
  }

  /** toggle pauses the simulator, or lets it run. Where there is none to pause, it plays the past. */
  toggle() {
    if (!this.replay.live || !this.store.pace) return this.replay.play();
    return this.#change(() => this.lab.setPace({ paused: !this.store.pace.paused }));
  }

  #slow(speed) {
    if (this.replay.live) return this.#change(() => this.lab.setPace({ speed }));
    this.replay.speed = speed;
  }

  /** step goes to the next frame that arrives, or back to the one before. */
  step(by) {
    if (!this.simulated || this.#waiting > 3) return;
    this.#waiting++;
    this.#steps = this.#steps.then(async () => {
      await this.#step(by).catch((e) => this.hands.tell(e.message, true));
      this.#waiting--;
      this.diagram.show();
    });
  }

  async #step(by) {
    const { replay, lab } = this;
    const filter = this.diagram.filter;
    if (replay.live && by > 0) {
      return this.#change(async () => {
        const moment = await lab.step(filter);
        return { ...moment, text: moment.arrived ? "" : "No frame of the kinds that are shown has arrived in ten seconds." };
      });
    }
    replay.pause();
    const view = await lab.frames(replay.live ? null : replay.at, 1, filter);
    const to = by > 0 ? view.after : view.before;
    if (to) await replay.go(to);
    else if (by > 0) replay.goLive();
  }

  #change(request) {
    return this.hands.ask(async () => ({ text: "", ...(await request()) })).finally(() => this.show());
  }

  show() {
    const { replay, store } = this;
    $("pace").hidden = $("tab-frames").hidden = !this.simulated;
    $("pause").hidden = !replay.live;
    $("pause").setAttribute("aria-pressed", String(Boolean(store.pace?.paused)));
    set($("pause"), store.pace?.paused ? "run" : "pause");
    const speed = String(replay.live ? (store.pace?.speed ?? 1) : replay.speed);
    if ($("speed").value !== speed) $("speed").value = speed; // else an open list would jump back
  }
}

/** saidOfPace is how the present is called in the page's top line. */
export const saidOfPace = (pace) => (pace?.paused ? "❚❚ paused" : pace?.speed < 1 ? "● live, slowed down" : "● live");
