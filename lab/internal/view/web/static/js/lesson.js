// Lessons: a scenario that the lab has recorded with a seed. The page's address names both, and the moment that is shown.

import { $dialog, $link } from "./controls.js";
import { $, el, fill, set } from "./dom.js";
import { clock, countFrom, plain } from "./text.js";

const writeAfter = 300; // ms between two changes of the address: browsers refuse too many

/** addressOf leads to the start of a lesson, in the type that this page's address asks for. */
function addressOf(scenario) {
  const query = new URLSearchParams({ scenario, seed: "1", tab: "frames" });
  if (new URLSearchParams(location.search).get("type") === "large") query.set("type", "large");
  return "/?" + query + location.hash;
}

export class Lesson {
  caption = undefined; // that is shown
  #captions = [];
  #timer = 0;

  constructor({ lab, replay, lists, kinds, layout }) {
    this.lab = lab;
    this.replay = replay;
    this.lists = lists;
    this.kinds = kinds;
    this.layout = layout;
    $("lessons-open").addEventListener("click", () => this.#choose());
    $("lesson-copy").addEventListener("click", () => this.#copy());
    $("lesson-steps-open").addEventListener("click", () => $dialog("steps").showModal());
    $("caption-on").addEventListener("click", () => this.skip());
    lab.addEventListener("lesson", () => this.#begin());
    replay.addEventListener("moment", () => this.#moved());
    lists.addEventListener("tab", () => this.#moved());
    document.body.classList.toggle("lesson", lab.inLesson);
  }

  async #choose() {
    $dialog("lessons").showModal();
    try {
      const all = await this.lab.lessons();
      const link = (s) => el("a", { href: addressOf(s.scenario) }, plain(s.title));
      const course = all.filter((s) => s.order).sort((a, b) => a.order - b.order);
      fill($("lessons-course"), course.map((s) => el("li", { value: s.order }, link(s), el("p", {}, plain(s.teaches)))));
      fill($("lessons-list"), all.filter((s) => !s.order).map((s) => el("li", {}, link(s), " ", el("code.dim", {}, plain(s.scenario)))));
    } catch (e) {
      fill($("lessons-list"), el("li.bad", {}, plain(e.message)));
    }
  }

  #begin() {
    const lesson = this.lab.lesson;
    const asked = new URLSearchParams(location.search);
    countFrom(lesson.began);
    this.layout.order = lesson.ring ?? [];
    this.layout.clear();
    // A scenario without captions is explained by its steps.
    this.#captions = lesson.captions ?? byInstant(lesson.steps);
    document.title = `${plain(lesson.title)} · hearsay lab`;
    set($("lesson-title"), (lesson.order ? `Lesson ${lesson.order}: ` : "") + plain(lesson.title));
    $("lesson-title").title = plain(lesson.teaches);
    set($("lesson-about"), `seed ${lesson.seed}, ${lesson.passed ? "passes" : "fails"}`);
    $link("lesson-leave").href = "/" + location.hash;
    $link("lesson-next").href = addressOf(lesson.next ?? "");
    fill($("captions"), this.#captions.map((c) => el("p", {}, plain(c.text))));
    const go = (at) => {
      $dialog("steps").close();
      this.replay.stopAt(at);
    };
    const row = (s, classes) => ({ at: s.at, item: el("li" + classes, {}, el("button.quiet", { type: "button", onclick: () => go(s.at) }, el("span.dim", {}, clock(s.at, 3)), el("span", {}, plain(s.text)))) });
    const rows = [...(lesson.captions ?? []).map((c) => row(c, ".caption")), ...lesson.steps.map((s) => row(s, ""))];
    fill($("lesson-steps"), rows.sort((a, b) => a.at - b.at).map((r) => r.item));
    if (asked.has("tab")) this.lists.open(asked.get("tab"));
    if (!asked.has("at") && lesson.failure) return; // run.js goes there
    if (!asked.has("at") && lesson.captions) return this.replay.stopAt(lesson.captions[0].at);
    const seconds = Number((asked.get("at") || "0").replace(/s$/, ""));
    const lasts = (lesson.ended - lesson.began) / 1000;
    if (!(seconds >= 0 && seconds <= lasts + 1e-6)) {
      set($("outcome"), `The address names no moment of this ${this.lab.inRun ? "run" : "lesson"}: at is seconds, from 0 to ${lasts.toFixed(1)}.`);
      $("outcome").classList.add("bad");
    }
    this.replay.stopAt(lesson.began + 1000 * (seconds || 0));
  }

  /** captionFrom is the nearest caption that begins after a moment, or before it. */
  captionFrom(at, by) {
    return by > 0 ? this.#captions.find((c) => c.at > at) : this.#captions.findLast((c) => c.at < at);
  }

  /** skip goes to the next caption. */
  skip() {
    const next = this.captionFrom(this.replay.at, 1);
    if (next) this.replay.stopAt(next.at);
  }

  #moved() {
    if (!this.lab.lesson) return;
    const i = this.#captions.findLastIndex((c) => c.at <= this.replay.at);
    const caption = this.#captions[i];
    // The user's own choice of frames lasts until a caption is about others.
    if (String(caption?.frames) !== String(this.caption?.frames)) this.kinds.choose(caption?.frames);
    this.caption = caption;
    [...$("captions").children].forEach((p, k) => p.classList.toggle("current", k === i));
    const isLast = i === this.#captions.length - 1;
    set($("lesson-part"), `${i + 1} of ${this.#captions.length}`);
    $("caption-on").hidden = isLast;
    $("lesson-next").hidden = !isLast || !this.lab.lesson.next;
    this.#timer ||= setTimeout(() => {
      this.#timer = 0;
      const type = new URLSearchParams(location.search).get("type") === "large" ? "&type=large" : "";
      history.replaceState(null, "", this.address + type + location.hash);
    }, writeAfter);
  }

  /** address leads to the moment that is shown. It has no token. */
  get address() {
    const { scenario, seed, began } = this.lab.lesson;
    const at = Number(((this.replay.at - began) / 1000).toFixed(6));
    return `${location.origin}/?${new URLSearchParams({ ...(this.lab.inRun ? { run: "1" } : { scenario, seed }), at: String(at), tab: this.lists.tab })}`;
  }

  async #copy() {
    if (!this.lab.lesson) return;
    $("outcome").classList.remove("bad");
    try {
      await navigator.clipboard.writeText(this.address);
      set($("outcome"), "Copied: " + this.address);
    } catch {
      set($("outcome"), "Copy this: " + this.address);
    }
  }
}

/** byInstant joins the steps that have one time. */
function byInstant(steps) {
  const texts = new Map();
  for (const { at, text } of steps) texts.set(at, texts.has(at) ? texts.get(at) + "; " + text : text);
  return [...texts].map(([at, text]) => ({ at, text }));
}
