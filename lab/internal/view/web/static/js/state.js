// The tab "state": a grid with a column for each peer, and a row for each kept value and each of the newest messages.

import { $, el, fill, set } from "./dom.js";
import { fates, holdings, versionOf } from "./holding.js";
import { count, label, plain, ranges, short, worded } from "./text.js";
import { textOf } from "./topics.js";

const textUpTo = 8; // peers up to which a cell has room for a value
const signsUpTo = 32; // and for a sign
const numbersUpTo = 15; // and every column for its number

const topicStates = { same: "the same everywhere", diverged: "diverged", deleted: "deleted", "on-disk": "on disk", gone: "gone", unknown: "not read yet" };

export class StateGrid extends EventTarget {
  topic = ""; // whose values the user wants in the picture
  #rows = new Map(); // by key: {look, row}

  constructor() {
    super();
    const keys = Object.values(holdings).filter((h) => h.sign);
    fill($("state-legend"), keys.map((h) => el(["has", "gone", "lacks"].includes(h.state) ? "li" : "li.of-peers", { title: h.more }, el("span.cell." + h.state, {}, h.sign), h.words)));
  }

  /** featured is the topic whose values stand in the picture: the chosen one, one that has diverged, or the one set last. */
  featured(store) {
    const topics = store.tables?.topics ?? [];
    const named = (name) => topics.find((t) => t.topic === name);
    const written = store.order.messages.findLast((n) => store.messages.get(n).kept);
    return named(this.topic) ?? topics.find((t) => t.state === "diverged") ?? named(store.messages.get(written)?.topic);
  }

  show(store) {
    if ($("state").hidden) return;
    const peers = [...store.peers.values()].filter((p) => !p.visitor).sort((a, b) => a.number - b.number);
    $("state").classList.toggle("dense", peers.length > signsUpTo);
    const before = this.#rows;
    this.#rows = new Map();
    const columns = peers.map((p) => p.number + p.name + p.alive).join();
    // A row is made anew only if it looks different: a hundred peers have thousands of cells.
    const row = (key, data, make) => {
      const look = columns + JSON.stringify(data);
      const kept = before.get(key)?.look === look ? before.get(key) : { look, row: make() };
      this.#rows.set(key, kept);
      return kept.row;
    };
    const featured = this.featured(store)?.topic;
    const values = (store.tables?.topics ?? []).map((t) => row("t" + t.topic, [t, t.topic === featured], () => this.#value(t, peers, t.topic === featured)));
    const messages = (store.grid?.rows ?? []).flatMap(({ n, held }) => {
      const m = store.messages.get(n);
      return m ? row("m" + n, [held, m.topic, m.text, store.fates.get(n)], () => this.#message(m, held, store.fates.get(n), peers)) : [];
    });
    place($("state-peers"), [row("peers", [], () => heading(peers))]);
    place($("state-values"), values);
    place($("state-messages"), messages);
    set($("state-values-note"), aboutTables(store.tables));
    set($("state-messages-note"), messages.length ? "" : "none yet");
  }

  #value(t, peers, featured) {
    const cells = new Map((t.without ?? []).map((n) => [n, { classes: "without", sign: "–", words: "has no value" }]));
    const notes = [el("b." + t.state, {}, topicStates[t.state])];
    t.versions.forEach((v, i) => {
      const version = versionOf(i);
      const text = `“${short(v.text, 40)}”`;
      const sign = peers.length <= textUpTo ? short(v.text, 12) : version.letter;
      for (const n of v.peers ?? []) cells.set(n, { classes: t.state === "same" ? "has" : version.class, sign, words: "has " + text });
      for (const n of v.on_disk ?? []) cells.set(n, { classes: "on-disk", sign: holdings.d.sign, words: `has ${text} on disk` });
      for (const n of v.gone ?? []) cells.set(n, { classes: "gone", sign: holdings.x.sign, words: `had ${text}, and lost it when it ended` });
      const where = t.state === "same" && v.peers ? "" : v.peers ? ` at ${ranges(v.peers)}` : v.on_disk ? ` on the disks of ${ranges(v.on_disk)}` : ` ended with ${ranges(v.gone)}`;
      notes.push(el("span", {}, peers.length > textUpTo && v.peers ? version.letter + ": " : "", el("bdi", {}, text), ` from ${short(v.by, 20)}${where}`));
    });
    if (t.state === "diverged" && t.without) notes.push(el("span", {}, `no value at ${ranges(t.without)}`));
    if (t.replaced) notes.push(el("span", {}, "replaced:", t.replaced.map((text) => [" ", el("s", {}, short(text, 20))])));
    const choose = () => {
      this.topic = t.topic;
      this.dispatchEvent(new Event("topic"));
    };
    const name = el("button.quiet", { type: "button", title: plain(t.topic) + ": show its values in the picture", "aria-pressed": String(featured), onclick: choose }, plain(t.topic));
    const unread = (p) => ({ classes: "aside", sign: p.alive ? "?" : "", words: p.alive ? "not read yet" : "is down" });
    const row = line(name, peers, (p) => cells.get(p.number) ?? unread(p));
    row.append(el("p.about", { role: "cell" }, notes));
    return row;
  }

  #message(m, held, fate, peers) {
    const text = short(textOf(m), 60) + (m.topic ? " " + plain(m.topic) : "");
    const pick = () => this.dispatchEvent(new CustomEvent("pick", { detail: m }));
    const name = el("button.quiet", { type: "button", title: text + (fate && !document.body.classList.contains("nodes") ? ". " + fates[fate].sentence : ""), onclick: pick }, short(textOf(m), 60), m.topic ? [" ", el("span.dim", {}, plain(m.topic))] : null);
    return line(name, peers, (p) => {
      const h = holdings[held[p.number - 1] ?? "-"];
      return { classes: h.state, sign: h.sign, words: h.words + (h.more ? ": " + h.more : "") };
    });
  }
}

function heading(peers) {
  const every = peers.length <= numbersUpTo ? 1 : peers.length <= 50 ? 5 : 10;
  const isRound = (p) => Number(label(p.number).replace(/^n/, "")) % every === 0;
  const number = (p, i) => el("span.number" + (p.alive ? "" : ".down"), { role: "columnheader", title: plain(p.name) }, i === 0 || isRound(p) ? label(p.number) : "");
  return el("div.line", { role: "row" }, el("span.dim", { role: "columnheader" }, worded("peer")), el("div.cells", {}, peers.map(number)));
}

function line(name, peers, cellOf) {
  const cell = (p) => {
    const c = cellOf(p);
    return el("span.cell." + c.classes, { role: "cell", title: `${short(p.name, 30)}: ${c.words}` }, peers.length <= signsUpTo ? c.sign : null);
  };
  return el("div.line", { role: "row" }, el("span.name", { role: "rowheader" }, name), el("div.cells", {}, peers.map(cell)));
}

/** place has a box hold these rows. Those that stay are not touched, so they keep the focus. */
function place(box, rows) {
  const wanted = new Set(rows);
  for (const c of [...box.children]) if (!wanted.has(c)) c.remove();
  rows.forEach((r, i) => box.children[i] === r || box.insertBefore(r, box.children[i] ?? null));
}

function aboutTables(tables) {
  if (tables?.why) return plain(tables.why);
  if (!tables?.topics.length) return "none yet: send with a topic and “keep”";
  if (!tables.more) return "";
  return `${count(tables.more, "more value")} not shown; the whole tables ${tables.differ ? "differ" : "are the same"}`;
}

/** valuesAt says, by peer, what its dot shows of a topic: {text, class}. */
export function valuesAt(topic) {
  const shown = new Map((topic?.without ?? []).map((n) => [n, { text: "none", class: "without" }]));
  topic?.versions.forEach((v, i) => {
    const text = short(v.text, 10);
    for (const n of v.peers ?? []) shown.set(n, { text, letter: versionOf(i).letter, class: topic.state === "same" ? "same" : versionOf(i).class });
    for (const n of v.on_disk ?? []) shown.set(n, { text: holdings.d.sign + " " + text, class: "without" });
  });
  return shown;
}

/** saidOfTopic says in a line what the values in the picture are. */
export const saidOfTopic = (t) => (t ? `${short(t.topic, 40)}: ${topicStates[t.state]}` : "");
