// Lessons: a scenario that the lab has recorded with a seed. The page's address names both, and the moment that is shown.

import { $, el, fill, set } from "./dom.js";
import { clock, countFrom, plain } from "./text.js";

const writeAfter = 300; // ms between two changes of the address: browsers refuse too many

export class Lesson {
  #timer = 0;
  #step = -1; // that is marked

  constructor({ lab, replay, lists }) {
    Object.assign(this, { lab, replay, lists });
    $("lessons-open").addEventListener("click", () => this.#choose());
    $("lesson-copy").addEventListener("click", () => this.#copy());
    lab.addEventListener("lesson", () => this.#begin());
    replay.addEventListener("moment", () => this.#moved());
    lists.addEventListener("tab", () => this.#moved());
    document.body.classList.toggle("lesson", lab.inLesson);
  }

  async #choose() {
    $("lessons").showModal();
    try {
      const link = (s) => el("a", { href: "/?" + new URLSearchParams({ scenario: s.scenario, seed: 1, tab: "state" }) + location.hash }, plain(s.title));
      fill($("lessons-list"), (await this.lab.lessons()).map((s) => el("li", {}, link(s), " ", el("code.dim", {}, plain(s.scenario)))));
    } catch (e) {
      fill($("lessons-list"), el("li.bad", {}, plain(e.message)));
    }
  }

  #begin() {
    const lesson = this.lab.lesson;
    const asked = new URLSearchParams(location.search);
    countFrom(lesson.began);
    document.title = `${plain(lesson.title)} · hearsay lab`;
    set($("lesson-title"), plain(lesson.title));
    set($("lesson-about"), `seed ${lesson.seed}, ${lesson.passed ? "passes" : "fails"}`);
    $("lesson-leave").href = "/" + location.hash;
    const step = (s) => el("li", {}, el("button.quiet", { type: "button", onclick: () => this.replay.stopAt(s.at) }, el("span.dim", {}, clock(s.at, 3)), " ", plain(s.text)));
    fill($("lesson-steps"), lesson.steps.map(step));
    if (asked.has("tab")) this.lists.open(asked.get("tab"));
    const seconds = Number((asked.get("at") || "0").replace(/s$/, ""));
    const lasts = (lesson.ended - lesson.began) / 1000;
    if (!(seconds >= 0 && seconds <= lasts + 1e-6)) {
      set($("lesson-about"), `The address names no moment of this lesson: at is seconds, from 0 to ${lasts.toFixed(1)}.`);
      $("lesson-about").className = "bad";
    }
    this.replay.stopAt(lesson.began + 1000 * (seconds || 0));
  }

  #moved() {
    const lesson = this.lab.lesson;
    if (!lesson) return;
    const step = lesson.steps.findLastIndex((s) => s.at <= this.replay.at);
    if (step !== this.#step) {
      this.#step = step;
      const rows = [...$("lesson-steps").children];
      rows.forEach((row, i) => row.setAttribute("aria-current", String(i === step)));
      if (step >= 0) $("lesson-steps").scrollTop = rows[step].offsetTop - rows[step].offsetHeight;
    }
    this.#timer ||= setTimeout(() => {
      this.#timer = 0;
      history.replaceState(null, "", this.address + location.hash);
    }, writeAfter);
  }

  /** address leads to the moment that is shown. It has no token. */
  get address() {
    const { scenario, seed, began } = this.lab.lesson;
    const at = Number(((this.replay.at - began) / 1000).toFixed(6));
    return `${location.origin}/?${new URLSearchParams({ scenario, seed, at, tab: this.lists.tab })}`;
  }

  async #copy() {
    if (!this.lab.lesson) return;
    try {
      await navigator.clipboard.writeText(this.address);
      set($("outcome"), "Copied: " + this.address);
    } catch {
      set($("outcome"), "Copy this: " + this.address);
    }
  }
}
