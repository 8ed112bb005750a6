// The page of a real site: what is wrong, and beneath it the machines, the readers, the log and the values.

import { $input, $select } from "./controls.js";
import { $, el, set } from "./dom.js";
import { Dots } from "./dots.js";
import { Layout } from "./layout.js";
import { Route } from "./route.js";
import { Scene } from "./scene.js";
import { Section, keep } from "./section.js";
import { Store } from "./store.js";
import { clock, plain } from "./text.js";

const number = (n) => n.toLocaleString("en-GB");

const store = new Store();
const dots = new Dots($("dots"));
// No message is followed here, so the scene gets none to draw.
const scene = new Scene($("stage"), $("links"), $("moves"), {
  layout: new Layout(),
  dots,
  route: new Route(),
  replay: { realTime: true },
  flights: Object.assign(new EventTarget(), { draw: () => false }),
  newest: Object.assign(new EventTarget(), { peers: () => new Map() }),
});

const troubledFirst = (mesh) => (mesh.machines ?? []).toSorted((a, b) => (b.troubles ? 1 : 0) - (a.troubles ? 1 : 0));

function countOf(list) {
  const stopped = list.filter((m) => m.stopped).length;
  const missing = list.filter((m) => m.missing).length;
  return `${list.length - stopped - missing} of ${list.length - stopped} in reach` + (stopped ? `, ${stopped} stopped` : "");
}

const machines = new Section("machines", {
  address: () => "/api/site/mesh",
  columns: [["no.", (m) => m.number, "figure"], ["name", (m) => m.name], ["state", (m) => m.state], ["address", (m) => m.addr], ["release", (m) => m.release], ["up for", (m) => m.uptime, "figure"], ["disk", (m) => m.disk, "figure"]],
  rows: troubledFirst,
  classOf: (m) => (m.troubles ? "bad" : m.stopped ? "dim" : "") + (dots.selected.has(m.number) ? " chosen" : ""),
  note: (mesh) => (mesh.machines ? countOf(mesh.machines) : "unknown"),
});

const readers = new Section("readers", {
  address: () => "/api/site/readers",
  columns: [["name", (r) => r.name], ["kind", (r) => r.kind, "secondary"], ["at", (r) => r.peer, "wraps secondary at"], ["state", (r) => r.state], ["waiting", (r) => r.waiting, "figure"], ["lag", (r) => r.lag, "figure"], ["filters", (r) => r.filters, "code secondary"], ["last error", (r) => r.last_error, "long secondary"]],
  rows: (list) => list.rows,
  classOf: (r) => (r.troubled ? "bad" : ""),
  note: ({ rows, total }) => (!rows ? "None has a name: listen --name lists one here." : rows.length < total ? `${rows.length} of ${number(total)}, those with problems first` : String(total)),
});

new Section("topics", {
  address: () => "/api/site/topics",
  columns: [["topic", (t) => t.name || "(no topic)", "code long"], ["share", (t) => Math.round(t.share * 100) + " %", "figure"], ["size", (t) => t.size, "figure"], ["messages", (t) => number(t.messages), "figure"], ["topics", (t) => (t.topics > 1 ? number(t.topics) : ""), "figure"]],
  rows: (log) => log.rows,
  classOf: (t) => (t.within ? "within" : ""),
  note: (log) => log.summary,
});

const values = new Section("values", {
  address: () => "/api/site/values?" + new URLSearchParams({ filter: $input("filter").value, order: $select("order").value }),
  columns: [["topic", (v) => v.topic, "code long"], ["age", (v) => v.age, "figure"], ["writer", (v) => v.writer], ["value", (v) => v.text, "code long"]],
  rows: (list) => list.rows,
  note: ({ rows, matching, total, read }) => `${number(matching)} of ${number(total)} match${rows?.length < matching ? `, and the first ${rows.length} are shown` : ""}. Read ${read} ago.`,
});

let typing = 0;
$("filter").addEventListener("input", () => {
  clearTimeout(typing);
  typing = setTimeout(() => values.ask(), 150);
});
$("order").addEventListener("change", () => values.ask());

machines.addEventListener("change", showMesh);
machines.addEventListener("change", showFindings);
readers.addEventListener("change", showFindings);

dots.addEventListener("hover", (/** @type {CustomEvent} */ e) => {
  scene.pointed = e.detail;
  $("dots").title = plain(store.peers.get(e.detail)?.name);
  scene.redraw();
});
dots.addEventListener("select", () => {
  scene.chosen = dots.selected;
  scene.redraw();
  for (const tr of machines.body.children) tr.classList.toggle("chosen", dots.selected.has(Number(tr.firstChild.textContent)));
  machines.body.querySelector(".chosen")?.scrollIntoView({ block: "nearest" });
});

function showMesh() {
  const mesh = machines.answer;
  document.body.classList.toggle("off", !mesh?.machines);
  $("live").className = mesh?.machines ? "live" : "live off";
  set($("empty"), "no peer has answered");
  if (!mesh) return set($("live"), "○ no answer: check hearsay-lab watch and the tunnel");
  set($("live"), (mesh.machines ? "● " : "○ ") + clock(Date.now()));
  set($("self"), mesh.self ? "as seen from " + plain(mesh.self) : "");
  // The missing machines are drawn as a part of their own.
  const peers = (mesh.machines ?? []).filter((m) => !m.stopped).map((m) => ({
    number: m.number, name: m.name, root: m.root, faults: m.troubles, part: m.missing ? 2 : 1,
    alive: !m.missing, out_of_reach: m.missing, paused: false, unreachable: false,
  }));
  const links = (mesh.links ?? []).map((l) => ({ ...l, eager: l.push.includes(true), state: l.agreed ? "up" : "half" }));
  store.state({ seq: store.seq + 1, peers, links });
  scene.show(store);
}

/** staleFinding is for a page that has no fresh answer from its server. */
function staleFinding() {
  return {
    cause: "stale",
    text: machines.answeredAt ? `This page is stale: its last answer came at ${clock(machines.answeredAt)}.` : "This page has had no answer.",
    remedy: "Check that `hearsay-lab watch` still runs, and the tunnel to it. The page keeps asking.",
  };
}

function allFindings() {
  if (machines.error) return [staleFinding()];
  const all = [...(machines.answer?.findings ?? [])];
  if (!machines.answer?.machines) return all;
  all.push(...(readers.answer?.findings ?? []));
  if (readers.error && !readers.unreachable) {
    all.push({ cause: "no-readers", text: `The readers are unknown: ${readers.error}.`, remedy: "If that lasts, watch from another machine." });
  }
  const rank = (f) => (f.minor ? 1 : 0) + (f.note ? 1 : 0);
  return all.sort((a, b) => rank(a) - rank(b));
}

/** verdictOf returns the headline and its class. It says that nothing is wrong only once it has both answers. */
function verdictOf(wrong, notes) {
  if (machines.error || (machines.answer && !machines.answer.machines)) return ["Nothing is known", "bad"];
  if (wrong.length) return [`${wrong.length} ${wrong.length === 1 ? "thing is" : "things are"} wrong`, wrong.some((f) => !f.minor) ? "bad" : ""];
  if (!machines.answer || !readers.answer) return ["Asking the peers…", ""];
  return ["Nothing is wrong" + (notes ? ", but see the note" : ""), "good"];
}

/** showRemedy shows each command between backticks as code, which one click selects. */
function showRemedy(span, remedy) {
  const parts = plain(remedy).split("`");
  keep(span, parts, () => el(span.children.length % 2 ? "code" : "span"), set);
}

function showFindings() {
  const all = allFindings();
  const wrong = all.filter((f) => !f.note);
  const [verdict, className] = verdictOf(wrong, all.length - wrong.length);
  set($("verdict"), verdict);
  $("verdict").className = className;
  document.title = (machines.error ? "(stale) " : wrong.length ? `(${wrong.length}) ` : "") + "hearsay watch";
  keep($("findings"), all, () => el("li", {}, el("b"), el("span"), el("code")), (li, f) => {
    li.className = f.note ? "minor remark" : f.minor ? "minor" : "";
    li.dataset.cause = f.cause;
    set(li.children[0], plain(f.text));
    showRemedy(li.children[1], f.remedy);
    set(li.children[2], plain(f.command));
  });
}
