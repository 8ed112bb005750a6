// The buttons above the picture: its layout, and how far the selected message has come.

import { $, set } from "./dom.js";
import { count, short } from "./text.js";
import { textOf } from "./topics.js";

const layouts = ["grid", "ring", "tree"];

export class Toolbar {
  constructor({ scene, layout, route, dots }) {
    this.scene = scene;
    this.layout = layout;
    this.route = route;
    for (const kind of layouts) $("layout-" + kind).addEventListener("click", () => this.arrange(kind));
    $("step-close").addEventListener("click", () => dots.select([]));
    route.addEventListener("change", () => this.show());
  }

  /** arrange chooses a layout; without a kind, the other one. */
  arrange(kind = this.layout.kind !== "tree" ? "tree" : $("layout-grid").hidden ? "ring" : "grid") {
    this.layout.choose(kind);
    this.scene.redraw();
    this.show();
  }

  show() {
    for (const kind of layouts) $("layout-" + kind).setAttribute("aria-pressed", String(this.layout.kind === kind));
    const a = this.route.account;
    $("stage").classList.toggle("routed", Boolean(a));
    $("picked").hidden = !a;
    if (!a) return;
    set($("step-text"), `“${short(textOf(a), 24)}”`);
    set($("step-hop"), this.#where());
  }

  #where() {
    const { step, hops, unknown } = this.route;
    const peers = [...this.route.peers().values()].filter((p) => p.state !== "source" && ("reached" in p ? p.reached > 0 : true));
    const reached = `reached ${peers.filter((p) => p.state === "has" || p.reached).length} of ${peers.length}`;
    return step > hops ? `${reached}; the path to ${count(unknown, "peer")} is unknown` : `hop ${step} of ${hops}: ${reached}`;
  }
}
