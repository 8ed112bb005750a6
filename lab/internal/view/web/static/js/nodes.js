// What the page has only for a user's own nodes (lab --node): their words, their problems, the types of their messages, and their standard error.

import { $input } from "./controls.js";
import { $, el, fill, set } from "./dom.js";
import { readsOf, sumOf } from "./reads.js";
import { count, plain, short, useNames, worded } from "./text.js";

const askEvery = 500; // ms

// By workload: what the text box takes, and the tabs, of which the first is open.
const workloads = {
  broadcast: { placeholder: "a label for the next value", tabs: ["messages", "events", "state", "frames"] },
  echo: { placeholder: "a text to echo", tabs: ["answers", "events", "frames"] },
  "unique-ids": { placeholder: "send asks for an ID", tabs: ["answers", "events", "frames"] },
  "g-counter": { placeholder: "a number to add: 1", tabs: ["state", "answers", "events", "frames"] },
};
const withHistory = { placeholder: "send makes the next operation", tabs: ["answers", "events", "frames"] };

export class Nodes {
  #asking = false;
  #problems = ""; // as they are shown

  constructor({ lab, store, replay, kinds, dots, lists, layout, strip }) {
    this.lab = lab;
    this.store = store;
    this.replay = replay;
    this.kinds = kinds;
    this.dots = dots;
    this.lists = lists;
    this.layout = layout;
    this.strip = strip;
    lab.addEventListener("info", () => lab.ofNodes && this.#begin(), { once: true });
    dots.addEventListener("select", () => setTimeout(() => this.#ask())); // after the details have made room
    setInterval(() => this.#ask(), askEvery);
  }

  #begin() {
    const { workload } = this.lab;
    const { placeholder, tabs } = workloads[workload] ?? withHistory;
    useNames((n) => this.store.name(n));
    reword(document.body);
    document.body.classList.add("nodes", workload);
    $input("say-text").placeholder = placeholder;
    $input("say-text").readOnly = workload === "unique-ids" || !workloads[workload];
    $("layout-grid").hidden = this.lab.info.topology !== "grid";
    this.layout.useTopology(this.lab.info.topology);
    this.lists.useNodes(tabs);
    this.strip.workload = workload;
    this.kinds.useTypes([]);
  }

  async #ask() {
    if (!this.lab.ofNodes || !this.lab.connected || document.hidden || this.#asking) return;
    this.#asking = true;
    try {
      this.#show(await this.lab.nodes());
      const box = $("stderr");
      if (box) showStderr(box, await this.lab.stderr(box.dataset.node, this.replay.at));
    } catch (e) {
      set($("nodes-state"), plain(e.message));
    }
    this.#asking = false;
  }

  #show(report) {
    this.kinds.useTypes(Object.keys(report.types));
    const { paused, speed } = this.store.pace ?? {};
    const held = paused || speed < 1 ? `The network is ${paused ? "paused" : "slowed down"}. The nodes' own timers keep running. ` : "";
    const each = report.broadcasts ? `, ${report.messages_per_broadcast.toFixed(1)} for each broadcast` : "";
    const services = (report.services ?? []).map((s) => ` ${s.name} has answered ${count(s.requests, "request")}${s.stale_reads ? `, ${s.stale_reads} of them with a stale value` : ""}.`);
    set($("nodes-held"), held);
    set($("nodes-state"), `${this.lab.inRun ? "In the whole run: " : ""}${count(report.messages, "message")} between nodes${each}.${services.join("")}`);
    // The caption of a recorded run has its first failure.
    const problems = report.problems.filter((p) => !this.lab.lesson?.failure.text.startsWith(p.text.replace(/ \(likewise .*\)$/, "")));
    const look = JSON.stringify(problems.map((p) => p.text));
    if (look === this.#problems) return;
    this.#problems = look;
    const button = (p) => el("button", { type: "button", onclick: () => this.dots.select([p.node]) }, "its standard error");
    fill($("problems"), problems.map((p) => el(p.fails ? "li.bad" : "li", {}, plain(p.text) + ". ", button(p))));
  }
}

/** reword has the page's own text speak of nodes. It runs before the page has any text of a user. */
function reword(element) {
  for (const name of ["title", "aria-label"]) {
    if (element.hasAttribute(name)) element.setAttribute(name, worded(element.getAttribute(name)));
  }
  for (const child of element.childNodes) {
    if (child instanceof Text) child.data = worded(child.data);
    else if (child instanceof Element) reword(child);
  }
}

/** answersAt says, by node, what its dot shows: its last answer. A counter that is behind the sum stands out. */
export function answersAt(store, workload) {
  const classOf = (text) => (workload !== "g-counter" ? "without" : text === sumOf(store) ? "same" : "version-1");
  return new Map(readsOf(store).map(([n, text]) => [n, { text: short(text, 16), letter: short(text, 6), class: classOf(text) }]));
}

/** stderrOf is the place for a node's standard error in its details. It keeps what is shown already. */
export function stderrOf(node) {
  const shown = $("stderr")?.dataset.node === String(node) ? $("stderr") : null;
  const note = el("span.dim", { id: "stderr-reads" }, shown && $("stderr-reads").textContent);
  return [el("h3", {}, "Standard error", note), el("div.stderr", { tabindex: 0 }, shown ?? el("pre", { id: "stderr", "data-node": node }, "…"))];
}

function showStderr(box, { lines, omitted, reads }) {
  if (!box.isConnected) return; // something else was selected meanwhile
  set($("stderr-reads"), reads ? `, without ${count(reads, "line")} about the client's reads` : "");
  if (box.parentElement.scrollTop < -4) return; // the user has scrolled up, and is reading
  const head = omitted ? [`(${count(omitted, "earlier line")} not kept)`] : [];
  set(box, [...head, ...lines.map((line) => plain(line))].join("\n") || "(nothing so far)");
}
