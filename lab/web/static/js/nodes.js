// What the page has only for a user's own nodes (lab --node): their problems, the types of their messages, and their standard error.

import { $, el, fill, set } from "./dom.js";
import { count, plain } from "./text.js";

const askEvery = 500; // ms

export class Nodes {
  #asking = false;
  #problems = ""; // as they are shown

  constructor({ lab, store, kinds, dots }) {
    Object.assign(this, { lab, store, kinds, dots });
    lab.addEventListener("info", () => {
      document.body.classList.toggle("nodes", lab.ofNodes);
      $("say-text").placeholder = lab.ofNodes ? "a label for the next value" : "a message";
      $("tab-discoveries").hidden = $("tab-heals").hidden = lab.ofNodes;
      kinds.useTypes(lab.ofNodes ? [] : null);
    });
    dots.addEventListener("select", () => setTimeout(() => this.#ask())); // after the details have made room
    setInterval(() => this.#ask(), askEvery);
  }

  async #ask() {
    if (!this.lab.ofNodes || !this.lab.connected || document.hidden || this.#asking) return;
    this.#asking = true;
    try {
      this.#show(await this.lab.nodes());
      const box = $("stderr");
      if (box) showStderr(box, await this.lab.stderr(box.dataset.node));
    } catch (e) {
      set($("nodes-state"), plain(e.message));
    }
    this.#asking = false;
  }

  #show(report) {
    this.kinds.useTypes(Object.keys(report.types));
    const { paused, speed } = this.store.pace ?? {};
    const held = paused || speed < 1 ? `The network is ${paused ? "held" : "slowed down"}. The nodes' own timers run on. ` : "";
    const each = report.broadcasts ? `, ${report.messages_per_broadcast.toFixed(1)} for each broadcast` : "";
    set($("nodes-held"), held);
    set($("nodes-state"), `${count(report.messages, "message")} between nodes${each}.`);
    const look = JSON.stringify(report.problems.map((p) => p.text));
    if (look === this.#problems) return;
    this.#problems = look;
    const button = (p) => el("button", { type: "button", onclick: () => this.dots.select([p.node]) }, "its standard error");
    fill($("problems"), report.problems.map((p) => el(p.fails ? "li.bad" : "li", {}, plain(p.text) + ". ", button(p))));
  }
}

/** stderrOf is the place for a node's standard error in its details. It keeps what is shown already. */
export function stderrOf(node) {
  const shown = $("stderr")?.dataset.node === String(node) ? $("stderr") : null;
  return [el("h3", {}, "Standard error"), el("div.stderr", { tabindex: 0 }, shown ?? el("pre", { id: "stderr", "data-node": node }, "…"))];
}

function showStderr(box, { lines, omitted }) {
  if (box.parentElement?.scrollTop < -4) return; // the user has scrolled up, and is reading
  const head = omitted ? [`(${count(omitted, "earlier line")} not kept)`] : [];
  set(box, [...head, ...lines.map((line) => plain(line))].join("\n") || "(nothing so far)");
}
