// The lists of what happened: messages, events, discoveries, heals; each with a filter.

import { $, el, fill, set } from "./dom.js";
import { fates } from "./holding.js";
import { hueOf } from "./hues.js";
import { saidOfKind, saidOfOutcome, saidOfReason, saidOfSource } from "./outcomes.js";
import { copiesOf, nameOfFault } from "./strip.js";
import { clock, list, plain, short, span, worded } from "./text.js";
import { matches, textOf, wrongFilter } from "./topics.js";

const shown = 150; // rows at most; older ones are found by the filter

const kinds = {
  messages: {
    "all but probes": () => true,
    "missed by a peer": (m) => m.heard < m.owed,
    expired: (m) => m.expired > 0,
    "with duplicates": (m) => m.copies > 0,
    "kept values": (m) => m.kept,
    transient: (m) => m.transient,
    "the lab's probes": (m) => m.probe,
  },
  answers: { all: () => true },
  events: {
    "all but links": (e) => !["link-up", "link-down", "eager", "lazy", "log"].includes(e.kind),
    everything: () => true,
    faults: (e) => e.kind === "fault",
    "starts and ends": (e) => ["started", "ended", "left", "paused", "resumed", "out-of-reach"].includes(e.kind),
    links: (e) => ["link-up", "link-down", "eager", "lazy"].includes(e.kind),
    roots: (e) => e.kind === "rooted",
    logs: (e) => e.kind === "log",
  },
  discoveries: { all: () => true, linked: (d) => d.outcome === "linked", "not linked": (d) => d.outcome !== "linked" },
  heals: { all: () => true, "slower than 100 ms": (h) => h.took_ms > 100 },
};

// Those that mean nothing for a user's own nodes.
const ofPeers = { messages: ["expired", "kept values", "transient", "the lab's probes"], events: ["roots", "logs"] };

// The titles of the columns, by the names of the cells.
const titles = {
  messages: { at: "time", who: "from", text: "message", cover: "got it", took: "took", extra: "copies" },
  answers: { at: "time", who: "node", text: "answer" },
  events: { at: "time", kind: "kind", who: "peer", text: "what happened" },
  discoveries: { at: "time", who: "peer", text: "found", cover: "outcome", took: "took" },
  heals: { at: "time", who: "peer", text: "loss", cover: "outcome", took: "took" },
};

// Tabs that are no lists. Each has a panel of its name.
const panels = ["state", "frames"];
const tabs = [...Object.keys(kinds), ...panels];

export class Lists extends EventTarget {
  tab = "messages";
  #until = Infinity; // what happened later is not shown: replay
  #shown; // has the messages as they were then
  #store;
  #chosen = { kind: {}, row: null };
  #asked = 0;
  #rows = new Map();

  constructor(store) {
    super();
    this.#store = this.#shown = store;
    for (const t of tabs) {
      $("tabs").append(
        el("button", { type: "button", role: "tab", id: "tab-" + t, "aria-controls": panels.includes(t) ? t : "list", "aria-selected": "false", tabindex: -1, onclick: () => this.open(t) }, t),
      );
    }
    $("tabs").addEventListener("keydown", (e) => {
      const step = { ArrowRight: 1, ArrowLeft: -1 }[e.key];
      if (!step) return;
      const all = tabs.filter((t) => !$("tab-" + t).hidden);
      this.open(all[(all.indexOf(this.tab) + step + all.length) % all.length]);
      $("tab-" + this.tab).focus();
      e.preventDefault();
    });
    $("filter").addEventListener("input", () => this.redraw());
    $("topics").addEventListener("input", () => this.redraw());
    $("kind").addEventListener("change", () => {
      this.#chosen.kind[this.tab] = $("kind").value;
      this.redraw();
    });
    $("list").addEventListener("click", (e) => this.#pick(e.target.closest("[data-id]")));
    $("list").addEventListener("keydown", (e) => {
      if (e.key === "ArrowDown" || e.key === "ArrowUp") {
        const row = document.activeElement.closest("[data-id]");
        const next = e.key === "ArrowDown" ? (row?.nextElementSibling ?? $("list").firstElementChild) : row?.previousElementSibling;
        next?.focus();
        e.preventDefault();
      }
    });
    $("tab-answers").hidden = true;
    this.open("messages");
  }

  /** useNodes leaves these tabs, in the words for a user's own nodes, and opens the first. */
  useNodes(shown) {
    for (const t of tabs) $("tab-" + t).hidden = !shown.includes(t);
    for (const [tab, names] of Object.entries(ofPeers)) for (const name of names) delete kinds[tab][name];
    const { "all but probes": all, ...others } = kinds.messages;
    kinds.messages = { all, ...others };
    Object.assign(titles.messages, { who: "given to", text: "value" });
    this.open(shown[0]);
  }

  open(tab) {
    if (!tabs.includes(tab) || $("tab-" + tab).hidden) return;
    this.tab = tab;
    for (const t of tabs) {
      const on = t === tab;
      $("tab-" + t).setAttribute("aria-selected", String(on));
      $("tab-" + t).tabIndex = on ? 0 : -1;
    }
    for (const panel of panels) $(panel).hidden = panel !== tab;
    document.querySelector("main").classList.toggle("tall", panels.includes(tab));
    this.dispatchEvent(new Event("tab"));
    if (panels.includes(tab)) return;
    $("columns").className = "columns " + tab;
    fill($("columns"), Object.entries(titles[tab]).map(([name, title]) => el("span." + name, {}, worded(title))));
    $("list").setAttribute("aria-labelledby", "tab-" + tab);
    $("topics").hidden = tab !== "messages";
    const names = Object.keys(kinds[tab]);
    fill($("kind"), names.map((k) => el("option", { value: k, selected: (this.#chosen.kind[tab] ?? names[0]) === k }, worded(k))));
    this.#rows.clear();
    fill($("list"));
    this.redraw();
  }

  /** at shows things as they were at a moment of the past, or with no end as they are. */
  at(store, until) {
    this.#shown = store;
    this.#until = until;
    this.redraw();
  }

  /** #from is the store that has what the open tab lists. */
  get #from() {
    return this.tab === "messages" ? this.#shown : this.#store;
  }

  /** mark has a row look chosen. */
  mark(tab, id) {
    this.#chosen.row = tab + id;
    this.redraw();
  }

  /** unmark has no row of a tab look chosen. */
  unmark(tab) {
    if (this.#chosen.row?.startsWith(tab)) this.mark("", "");
  }

  redraw() {
    if (!this.#asked) this.#asked = requestAnimationFrame(() => this.#draw());
  }

  #draw() {
    this.#asked = 0;
    if (panels.includes(this.tab)) return;
    const store = this.#from;
    // One row needs no filter, unless a filter hides it.
    const isFiltered = $("filter").value || $("topics").value || $("kind").selectedIndex > 0 || !store.last(this.tab);
    $("filters").hidden = store.order[this.tab].length < (isFiltered ? 1 : 2);
    $("columns").hidden = !store.order[this.tab].length;
    const what = $("filter").value.toLowerCase();
    const keep = kinds[this.tab][$("kind").value] ?? (() => true);
    const topics = this.tab === "messages" ? $("topics").value : "";
    const wrong = wrongFilter(topics);
    $("topics").setAttribute("aria-invalid", String(Boolean(wrong)));
    const rows = [];
    const ids = wrong ? [] : store.order[this.tab];
    for (let i = ids.length - 1; i >= 0 && rows.length < shown; i--) {
      const v = store[this.tab].get(ids[i]);
      if (!v || v.at > this.#until || (this.tab === "answers" && !v.peer)) continue;
      if (v.probe && !$("kind").value.startsWith("the lab")) continue;
      if (!keep(v) || (topics && !matches(topics, v.topic))) continue;
      const cells = this[this.tab](v);
      if (what && !cells.map((c) => String(c.text)).join(" ").toLowerCase().includes(what)) continue;
      rows.push(this.#row(ids[i], cells, v));
    }
    // Rows that stay are moved, not made anew: the focus stays with them, and so does what is being read.
    const box = $("list");
    const there = new Set(rows);
    for (const c of [...box.children]) if (!there.has(c)) c.remove();
    rows.forEach((r, i) => {
      if (box.children[i] !== r) box.insertBefore(r, box.children[i] ?? null);
    });
    if (!rows.length) fill(box, el("p.none", {}, wrong || (what || topics ? "nothing matches" : worded(nothing[this.tab]))));
    for (const [k, r] of this.#rows) if (!there.has(r.row)) this.#rows.delete(k);
  }

  #row(id, cells, v) {
    const look = cells.map((c) => c.text + (c.class ?? "")).join("\u0000");
    let r = this.#rows.get(id);
    if (!r) {
      const row = el("button.item." + this.tab, { type: "button", "data-id": id, tabindex: -1 }, cells.map((c) => el("span." + c.name)));
      this.#rows.set(id, (r = { row, look: "" }));
    }
    if (r.look !== look) {
      r.look = look;
      cells.forEach((c, i) => {
        const e = r.row.children[i];
        set(e, c.text);
        if (c.name === "text" || c.name === "topic") e.title = c.text;
        e.className = c.name + (c.class ? " " + c.class : "");
      });
    }
    r.value = v;
    r.row.classList.toggle("chosen", this.#chosen.row === this.tab + id);
    return r.row;
  }

  #pick(row) {
    if (!row) return;
    const id = row.dataset.id;
    const v = this.#from[this.tab].get(/^\d/.test(id) ? Number(id) : id);
    if (!v) return;
    this.mark(this.tab, id);
    this.dispatchEvent(new CustomEvent("pick", { detail: { tab: this.tab, value: v } }));
  }

  messages(m) {
    const all = m.heard >= m.owed;
    const greets = m.id === this.#store.welcome.greeting; // how the lab keeps it from readers is no news
    const fate = this.#shown.fates.get(m.n);
    const took = m.expired ? "expired" : m.took_ms >= 0 ? span(m.took_ms) : "";
    return [
      { name: "at", text: clock(m.at) },
      { name: "who", text: m.probe ? "lab" : short(m.name, 20), class: m.probe ? "" : hueOf(m.from) },
      { name: "topic", text: greets ? "" : plain(m.topic), class: m.kept ? "kept" : "" },
      { name: "text", text: (m.transient && !greets ? "(transient) " : "") + short(textOf(m), 160), class: fate === "replaced" ? "replaced" : "" },
      { name: "cover", text: m.owed ? `${m.heard}/${m.owed}` : "–", class: all ? "" : "bad" },
      { name: "took", text: fate ? fates[fate].label : took, class: (fate ? fate === "gone" : m.expired) ? "bad" : "" },
      { name: "extra", text: m.traced && m.heard ? copiesOf([m]).toFixed(2).replace(".00", "") : "" },
    ];
  }

  answers(a) {
    return [
      { name: "at", text: clock(a.at, 1) },
      { name: "who", text: short(this.#store.name(a.peer), 20), class: hueOf(a.peer) },
      { name: "text", text: plain(a.text) },
    ];
  }

  events(e) {
    const who = e.peer ? short(this.#store.name(e.peer), 20) : e.peers?.length ? list(e.peers) : "";
    return [
      { name: "at", text: clock(e.at, 1) },
      { name: "kind", text: saidOfKind(e.kind), class: "is-" + e.kind.replace(/[^a-z-]/g, "") },
      { name: "who", text: e.kind === "fault" ? "lab" : who, class: hueOf(e.peer) },
      { name: "text", text: plain(e.title || e.text) },
    ];
  }

  discoveries(d) {
    const why = d.outcome === "linked" ? "" : saidOfReason(d.why); // a reason implies that there is no link
    return [
      { name: "at", text: clock(d.at, 1) },
      { name: "who", text: short(this.#store.name(d.peer), 20), class: hueOf(d.peer) },
      { name: "text", text: `${short(d.found, 40)} ${saidOfSource(d.by)}` },
      { name: "cover", text: why || saidOfOutcome(d.outcome) },
      { name: "took", text: span(d.took_ms) },
    ];
  }

  heals(h) {
    const f = this.#store.faults.get(h.fault);
    return [
      { name: "at", text: clock(h.at, 1) },
      { name: "who", text: short(this.#store.name(h.peer), 20), class: hueOf(h.peer) },
      { name: "text", text: (h.lost.length ? `lost ${h.lost.map((n) => short(n, 20)).join(", ")}` : "lost a link") + (f ? ` after ${short(nameOfFault(f), 60)}` : "") },
      { name: "cover", text: saidOfOutcome(h.outcome) },
      { name: "took", text: span(h.took_ms) },
    ];
  }
}

const nothing = {
  messages: "No message yet.",
  answers: "No answer yet.",
  events: "Nothing has happened yet.",
  discoveries: "No peer has found another yet, or its trace has not arrived.",
  heals: "No peer has lost a link yet.",
};
