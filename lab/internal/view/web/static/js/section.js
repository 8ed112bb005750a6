// A section of a site's page: a table that one route fills, again and again.

import { $, el, set } from "./dom.js";
import { clock, plain } from "./text.js";

const askEvery = 2000; // ms; the server decides how often the peer is asked
// ms from the last answer until it counts as stale. That leaves ten seconds for the next, and the slowest part usually takes six.
const staleAfter = 12_000;
const patience = 130_000; // ms for one answer, which may wait for an earlier reading

/** keep has an element hold one child for each item. Children are used again, so that a text stays selected while others change. */
export function keep(parent, items, make, show) {
  while (parent.children.length > items.length) parent.lastChild.remove();
  while (parent.children.length < items.length) parent.append(make());
  items.forEach((item, i) => show(parent.children[i], item));
}

export class Section extends EventTarget {
  answer = null; // the last one; null if the last question has failed, or if it is stale
  error = ""; // why it has
  unreachable = false; // the server itself has not answered
  answeredAt = 0; // when the last answer came; 0 if none has
  #asked = 0; // counts the questions: only the last one's answer counts
  #timer = 0;
  #staleTimer = 0;

  /** Columns are [title, the text of a row, classes]. Rows, note and address are functions. */
  constructor(id, { address, columns, rows, note, classOf = (_row) => "" }) {
    super();
    this.box = $(id);
    this.address = address;
    this.columns = columns;
    this.rows = rows;
    this.note = note;
    this.classOf = classOf;
    this.body = el("tbody");
    const titles = columns.map(([title, , classes]) => el("th", { class: classes, scope: "col" }, title));
    this.box.querySelector("table").append(el("thead", {}, el("tr", {}, titles)), this.body);
    document.addEventListener("visibilitychange", () => this.ask());
    this.#expireLater();
    this.ask();
  }

  /** ask asks now, and then at intervals. A page that is not seen asks nothing. */
  async ask() {
    clearTimeout(this.#timer);
    const asked = ++this.#asked;
    if (document.hidden) return;
    const result = await this.#fetch();
    if (asked !== this.#asked) return;
    this.#timer = setTimeout(() => this.ask(), askEvery);
    if (result.answer) this.answeredAt = Date.now();
    this.#expireLater();
    this.#take(result);
  }

  /** expireLater ends the last answer if no other follows: a server, its peer or a tunnel can hang without an error. */
  #expireLater() {
    clearTimeout(this.#staleTimer);
    this.#staleTimer = setTimeout(() => {
      if (!this.error) this.#take({ error: this.answeredAt ? `no answer since ${clock(this.answeredAt)}, so this is stale` : "no answer yet" });
    }, staleAfter);
  }

  #take(result) {
    Object.assign(this, { answer: null, error: "", unreachable: false }, result);
    this.#show();
    this.dispatchEvent(new Event("change"));
  }

  async #fetch() {
    try {
      const signal = /** @type {AbortSignalClass} */ (AbortSignal).timeout(patience);
      const response = await fetch(this.address(), { signal });
      const body = await response.json();
      return response.ok ? { answer: body } : { error: body.error };
    } catch {
      return { error: "hearsay-lab watch does not answer", unreachable: true };
    }
  }

  #show() {
    const note = this.box.querySelector(".note");
    note.classList.toggle("bad", !this.answer);
    this.box.classList.toggle("stale", !this.answer);
    set(note, plain(this.answer ? this.note(this.answer) : this.error));
    if (!this.answer) return;
    const make = () => el("tr", {}, this.columns.map(([, , classes]) => el("td", { class: classes })));
    keep(this.body, this.rows(this.answer) ?? [], make, (tr, row) => {
      tr.className = this.classOf(row);
      this.columns.forEach(([, text], i) => {
        set(tr.children[i], plain(text(row)));
        tr.children[i].title = plain(text(row));
      });
    });
  }
}
