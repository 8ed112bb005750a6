// What is to be known of one thing: a message's tree with its times, a peer's links, a trace, a fault.

import { deliveries } from "./deliveries.js";
import { aboutPacket } from "./diagram.js";
import { $, el, fill } from "./dom.js";
import { fates, lacking } from "./holding.js";
import { hueOf } from "./hues.js";
import { clientTable } from "./mqtt.js";
import { treeUntil } from "./newest.js";
import { stderrOf } from "./nodes.js";
import { saidOfOutcome } from "./outcomes.js";
import { clock, count, dayAndClock, ending, list, plain, sentence, short, span, worded } from "./text.js";
import { precedes } from "./story.js";
import { nameOfFault } from "./strip.js";
import { effectOf, kindOf, textOf } from "./topics.js";
import { read, waterfall } from "./waterfall.js";

export class Detail {
  #what = null; // {kind, id}
  #filled = null; // of what the box tells
  #asked = 0;
  #due = 0;
  #until = Infinity;
  #late = 0;
  #log = false; // the user wants a logarithmic time axis

  constructor(lab, store, dots, route, story) {
    Object.assign(this, { lab, store, dots, route, story, shown: store, box: $("detail") });
    route.addEventListener("change", () => this.#dim());
    lab.addEventListener("info", () => this.hint(), { once: true });
    this.hint();
  }

  /** #dim has the rows step back that belong to a later hop than the picture shows. */
  #dim() {
    const peers = this.route.peers();
    for (const row of this.box.querySelectorAll("[data-peer]")) row.classList.toggle("later", peers.get(Number(row.dataset.peer))?.state === "awaits");
  }

  /** #fill has the box hold that. A button that has the focus keeps it while the same thing is shown. */
  #fill(...children) {
    const buttons = () => [...this.box.querySelectorAll("button, a")];
    const focus = buttons().indexOf(document.activeElement);
    const thing = this.#what && this.#what.kind + this.#what.id;
    fill(this.box, ...children);
    if (focus >= 0) ((thing === this.#filled && buttons()[focus]) || this.box).focus({ preventScroll: true });
    this.#filled = thing;
    this.box.classList.toggle("unasked", !this.#what || Boolean(this.#what.newest));
    if (this.#what?.kind !== "message" || this.#what.newest) this.route.clear();
  }

  hint() {
    this.#what = null;
    this.#asked++;
    this.#fill(el("p.none", {}, this.lab.ofNodes ? "Click a node for its standard error." : "Click a peer for its links. The hops of a message appear here too."));
    this.showNewest();
  }

  /** follows reports whether the box may show each frame at which a step stops. */
  get follows() {
    return !this.#what || this.#what.newest || this.#what.kind === "packet";
  }

  /** at shows things as they were at a moment of the past, or with no end as they are. */
  at(store, until) {
    this.shown = store;
    this.#until = until;
    if (this.#what?.kind === "peer") this.peer(this.#what.id);
    if (this.#what?.kind === "message" && !store.messages.has(this.#what.id)) this.hint(); // it was not said yet
    else if (this.#what?.kind === "message") this.#again();
    this.showNewest();
  }

  /** pick shows what was chosen in a list. */
  pick(tab, v) {
    if (tab === "messages") return this.message(v);
    if (tab === "answers") return this.dots.select([v.peer]);
    if (tab === "events") return v.trace && v.kind !== "fault" ? this.trace(v.trace, v.text) : this.event(v);
    if (tab === "heals") return v.trace ? this.trace(v.trace, `${this.store.name(v.peer)} looks for a new link`, v.fault) : this.heal(v);
    return this.trace(v.trace, `${this.store.name(v.peer)} finds ${v.found}`);
  }

  /** changed shows again what has changed meanwhile. */
  changed(batch) {
    const w = this.#what;
    if (batch.messages?.length || batch.faults?.length) this.showNewest();
    // A peer that has died while it was shown has no links to list, so the steps of its fault take their place.
    const fatal = w?.kind === "peer" && w.ran && !this.store.peers.get(w.id)?.alive && batch.faults?.find((f) => f.traced && f.peers.includes(w.id));
    if (fatal && this.#until === Infinity && !this.lab.ofNodes) return void this.trace(fatal.trace, nameOfFault(fatal), 0, true);
    if (w?.kind === "message" && (batch.peers || batch.cut || batch.grid || batch.messages?.some((m) => m.n === w.id))) this.#again();
    if (w?.kind === "peer" && (batch.links || batch.gone || batch.peers)) this.peer(w.id);
    if (w?.kind === "fault" && batch.faults?.some((f) => f.n === w.id)) this.fault(this.store.faults.get(w.id));
  }

  /** showNewest shows the newest message, or the steps of a fault that came after it, as long as nothing was chosen. */
  showNewest() {
    this.#late ||= setTimeout(() => {
      this.#late = 0;
      const m = this.shown.last("messages");
      if (this.#what && !this.#what.newest) return;
      const f = this.#until === Infinity && this.story.fault;
      if (f?.traced && (!m || precedes(m, f))) {
        if (this.#what?.id !== f.trace) this.trace(f.trace, nameOfFault(f), 0, true);
      } else if (m && this.#what?.id !== m.n) this.message(m, true);
    }, 500);
  }

  /** #again asks for a message's account once more, but not for every hop of it. */
  #again() {
    if (this.#due) return;
    this.#due = setTimeout(() => {
      this.#due = 0;
      const m = this.shown.messages.get(this.#what?.id) ?? this.#what?.m; // under traffic the store soon lets go of it
      if (this.#what?.kind === "message" && m) this.message(m, this.#what.newest);
    }, 250);
  }

  async message(m, newest = false) {
    const same = this.#what?.kind === "message" && this.#what.id === m.n;
    this.#what = { kind: "message", id: m.n, m, newest };
    const asked = ++this.#asked;
    if (!same) this.#fill(el("h2", {}, short(textOf(m), 80)));
    let a;
    try {
      a = await this.lab.explain(m.id);
      if (this.#until < Infinity) a = this.#then(a, m);
    } catch (e) {
      if (asked !== this.#asked) return;
      this.#fill(el("h2", {}, short(textOf(m), 80)), el("p.bad", {}, e.message));
      return this.route.clear();
    }
    if (asked !== this.#asked) return; // something else was chosen meanwhile
    this.#account(a);
    if (!newest) this.route.show(a);
  }

  #account(a) {
    const toggle = () => {
      this.#log = !this.#log;
      this.#account(a);
      this.#dim();
    };
    const tree = deliveries(a, (n) => this.store.name(n), { log: this.#log, toggle });
    this.#fill(this.#head(a), tree, this.#missing(a), this.#traceLink(a.trace, `“${short(textOf(a), 30)}”`));
  }

  /** #then is an account as it was at the moment that is shown, when the lab said m of the message. */
  #then(a, m) {
    const tree = treeUntil(a, m, this.#until);
    const lacks = (p) => p.alive && !p.unreachable && Date.parse(p.started) <= m.at && !tree.some((t) => t.peer === p.number);
    const held = this.shown.grid?.rows.find((row) => row.n === m.n)?.held;
    const missing = m.heard < m.owed ? [...this.shown.peers.values()].filter(lacks).map((p) => ({ peer: p.number, name: p.name, ...lacking(m, held?.[p.number - 1]) })) : [];
    return { ...a, held, now: this.shown.fates.get(m.n), tree, missing, others: [], heard: m.heard, owed: m.owed, took_ms: m.took_ms, further: m.copies, traced: m.traced };
  }

  #head(a) {
    const words = [`from ${short(a.name, 30)}${a.probe ? ", as a probe of the lab," : ""} at ${clock(Date.parse(a.said), 3)}: ${a.died ? (this.lab.ofNodes ? "died with that node" : "died with its publisher") : a.owed ? `received by ${a.heard} of ${a.owed}` : worded("expected at no other peer")}`];
    if (a.took_ms >= 0) words.push(`in ${span(a.took_ms)}`);
    if (a.further) words.push(`; ${count(a.further, "duplicate copy")}`);
    else if (a.traced && a.heard) words.push("; no duplicates");
    const byRound = a.missing.filter((x) => x.by_round).length;
    if (byRound) words.push(`; its value came to ${count(byRound, "more peer")} when tables were compared`);
    if (a.saved) words.push("; acknowledged after the sync");
    // A transient message, such as the greeting in Compose, is meant to be kept for only a moment.
    const hasFate = a.now && !(a.transient && a.now === "aged");
    return [el("h2", {}, short(textOf(a), 80)), a.id === this.store.welcome.greeting ? null : [this.#topic(a), kindOf(a) ? el("p.about", {}, kindOf(a)) : null], hasFate ? el("p.fate" + (a.now === "gone" ? ".bad" : ""), {}, this.lab.ofNodes ? "Gone: every node that had it has ended." : fates[a.now].sentence) : null, el("p" + (a.missing.length ? ".bad" : ""), {}, words.join(" ").replaceAll(" ;", ";")), a.note ? el("p.note", {}, plain(a.note)) : null];
  }

  #topic(a) {
    if (!a.topic) return null;
    const headers = (a.headers ?? []).map((h) => [" ", el("code.header", {}, `${plain(h.key)}=${plain(h.value)}`)]);
    return el("p.about", {}, effectOf(a), " ", el("code", {}, plain(a.topic)), headers.length ? ["; headers", headers] : null);
  }

  #missing(a) {
    const out = [];
    if (a.missing.length) {
      const rows = [...byReason(a.missing)].map(([reason, names]) => el("li", {}, el("b", {}, names.join(", ")), " " + reason));
      out.push(el("h3", {}, "Not received by"), el("ul.missing", {}, rows));
    }
    if (a.others.length) {
      const stands = (o) => {
        const name = short(o.name, 30);
        if (o.fetched) return `${name} has fetched it`;
        return o.on_return ? `${name} gets it when it returns` : `not expected at ${name}`;
      };
      out.push(el("ul.others", { "aria-label": "Other peers" }, a.others.slice(0, 12).map((o) => el("li", {}, `${stands(o)}: ${worded(plain(o.why))}`))));
      if (a.others.length > 12) out.push(el("p.others", {}, `and ${a.others.length - 12} others`));
    }
    return out;
  }

  #traceLink(trace, title) {
    return trace ? el("p.trace", {}, el("button", { type: "button", onclick: () => this.trace(trace, title) }, "spans"), " ", this.#traceAddress(trace)) : null;
  }

  /** #traceAddress leads to Jaeger's page. Without one it is the trace's ID, to look up elsewhere. */
  #traceAddress(trace) {
    const href = this.lab.jaeger(trace);
    return href ? el("a", { href, title: "trace " + trace, target: "_blank", rel: "noopener noreferrer" }, "in Jaeger ↗") : ["trace ", el("code", {}, trace)];
  }

  async trace(trace, title, fault, newest = false) {
    this.#what = { kind: "trace", id: trace, newest };
    const asked = ++this.#asked;
    const f = this.store.faults.get(fault);
    const head = [
      el("h2", {}, short(title, 80)),
      f ? el("p", {}, "the cause: ", el("button", { type: "button", onclick: () => this.fault(f) }, short(nameOfFault(f), 60))) : null,
    ];
    const foot = el("p.trace", {}, this.#traceAddress(trace));
    const hue = (name) => hueOf([...this.store.peers.values()].find((p) => p.name === name)?.number);
    this.#fill(head, el("p.none", {}, "…"));
    try {
      const t = await this.lab.trace(trace);
      if (asked === this.#asked) this.#fill(head, waterfall(read(t), (id, name) => this.trace(id, name), hue), foot);
    } catch (e) {
      if (asked === this.#asked) this.#fill(head, el("p.bad", {}, e.message), foot);
    }
  }

  packet(p) {
    this.#what = { kind: "packet", id: p.n };
    this.#asked++;
    this.#fill(aboutPacket(p, (n) => this.store.name(n)));
  }

  event(e) {
    this.#what = { kind: "event", id: e.n };
    this.#asked++;
    this.#fill(el("h2", {}, e.peer ? short(this.store.name(e.peer), 40) : "The lab"), el("p", {}, clock(e.at, 3) + "  " + plain(e.title || e.text)));
    const fault = this.store.faults.get(e.fault);
    if (fault) this.fault(fault);
  }

  heal(h) {
    this.#what = { kind: "heal", id: h.n };
    this.#asked++;
    this.#fill(el("h2", {}, short(this.store.name(h.peer), 40) + " looks for a new link"), el("p", {}, `lost a link; ${saidOfOutcome(h.outcome)} after ${span(h.took_ms)}`), el("p.none", {}, "Its span has not arrived."));
  }

  fault(f) {
    this.#what = { kind: "fault", id: f.n };
    this.#asked++;
    const heals = f.heals.map((n) => this.store.heals.get(n)).filter(Boolean);
    this.#fill(
      el("h2", {}, short(nameOfFault(f), 60)),
      el("p", {}, clock(f.at, 3) + (f.peers.length ? `, on ${list(f.peers)}` : "")),
      this.lab.ofNodes ? null : el("p", {}, sentence(plain(f.text)) || "It has had no effect yet."),
      heals.length ? el("h3", {}, "Searches for a new link") : null,
      el(
        "ul.others",
        {},
        heals.map((h) => el("li", {}, `${short(this.store.name(h.peer), 30)}: ${saidOfOutcome(h.outcome)} after ${span(h.took_ms)} `, h.trace ? el("button", { type: "button", onclick: () => this.trace(h.trace, this.store.name(h.peer) + " looks for a new link", f.n) }, "spans") : null)),
      ),
      f.traced ? this.#traceLink(f.trace, nameOfFault(f)) : null,
    );
  }

  peer(n) {
    const p = this.shown.peers.get(n) ?? this.shown.services.get(n);
    if (!p) return this.hint();
    const same = this.#what?.kind === "peer" && this.#what.id === n;
    if (same && this.box.matches(":active")) return; // a button that is being pressed must be there when it is let go
    this.#what = { kind: "peer", id: n, ran: p.alive || (same && this.#what.ran) };
    this.#asked++;
    const links = [...this.shown.links.values()].filter((l) => l.from === n || l.to === n);
    const state = !p.alive ? ending(p) : p.paused ? "paused" : "runs";
    const words = [state, p.root && "is the root", p.unreachable && "cannot be dialled", ...(p.alive ? p.faults ?? [] : [])].filter(Boolean);
    if (p.service) return this.#fill(el("h2", {}, p.name), el("p", {}, "A key-value store that the lab runs. The tab frames has its messages."));
    if (this.lab.ofNodes) return this.#fill(el("h2", {}, p.name), el("p", {}, words.join(", ") + (p.run > 1 ? `; run ${p.run}` : "")), stderrOf(n));
    if (!p.root && p.follows && p.alive) words.push("follows " + short(this.store.name(p.follows), 30));
    this.#fill(
      el("h2", { class: hueOf(n) }, short(p.name, 63)),
      el("p", {}, words.join(", ") + (p.run > 1 ? `; run ${p.run}` : "")),
      el("p.dim", {}, [p.addr, p.id && el("code", {}, p.id)].filter(Boolean).flatMap((x, i) => (i ? ["  ", x] : [x]))),
      links.length ? this.#links(n, links) : el("p.none", {}, "no links"),
      p.alive && p.slots?.links ? el("p.dim", {}, `It has opened ${count(p.slots.out, "connection")} of ${p.slots.links}, and accepted ${p.slots.in} of up to ${p.slots.serve}.`) : null,
      clientTable(p),
    );
  }

  #links(n, links) {
    const row = (l) => {
      const far = l.from === n ? l.to : l.from;
      const push = l.from === n ? l.push : [l.push[1], l.push[0]];
      const mode = l.state !== "up" ? l.state : push[0] && push[1] ? "eager" : !push[0] && !push[1] ? "lazy" : push[0] ? "eager out, lazy in" : "lazy out, eager in";
      return el(
        "tr",
        {},
        el("td", {}, el("button", { type: "button", onclick: () => this.dots.select([far]) }, short(this.store.name(far), 24))),
        el("td." + (l.state === "dying" ? "bad" : ""), {}, mode),
        el("td", {}, l.from === n ? "this peer" : "neighbor"),
        el("td", {}, l.rtt_us ? span(l.rtt_us / 1000) : "–"),
        el("td", {}, span(this.shown.at - l.since)),
      );
    };
    return el(
      "table.links",
      {},
      el("thead", {}, el("tr", {}, ["neighbor", "link", "dialled by", "round trip", "age"].map((h) => el("th", { scope: "col" }, h)))),
      el("tbody", {}, links.sort((a, b) => a.from - b.from || a.to - b.to).map(row)),
    );
  }
}

/** byReason maps each reason to the names of the peers that lack a message for it. */
function byReason(missing) {
  const names = new Map();
  for (const x of missing) {
    const why = reason(x);
    names.set(why, [...(names.get(why) ?? []), short(x.name, 30)]);
  }
  return names;
}

function reason(x) {
  if (!x.part || x.expired) return plain(x.why);
  const since = x.since ? ` since ${clock(Date.parse(x.since), 1)}` : "";
  const part = x.part.length > 8 ? `; its part has ${x.part.length} peers` : x.part.length > 1 ? `; its part is ${list(x.part)}` : "";
  const kept = x.kept_until ? `; kept for it by ${count(x.kept.length, "peer")} until ${dayAndClock(Date.parse(x.kept_until))}` : "; no peer keeps it any more";
  return plain(x.why) + since + part + kept;
}
