// The buttons above the picture: its layout, and the steps of the selected message.

import { $, set } from "./dom.js";
import { count, short } from "./text.js";
import { textOf } from "./topics.js";

export class Toolbar {
  constructor({ scene, layout, route, detail, dots }) {
    Object.assign(this, { scene, layout, route, detail });
    for (const kind of ["ring", "tree"]) $("layout-" + kind).addEventListener("click", () => this.arrange(kind));
    $("step-newest").addEventListener("click", () => this.step(1));
    $("step-first").addEventListener("click", () => route.go(0));
    $("step-back").addEventListener("click", () => this.step(-1));
    $("step-on").addEventListener("click", () => this.step(1));
    $("step-close").addEventListener("click", () => dots.select([]));
    route.addEventListener("change", () => this.show());
  }

  /** arrange chooses a layout; without a kind, the other one. */
  arrange(kind = this.layout.kind === "tree" ? "ring" : "tree") {
    this.layout.choose(kind);
    this.scene.redraw();
    this.show();
  }

  /** step goes one hop on or back. If no message is selected, it begins with the newest at its publisher. */
  async step(by) {
    const route = this.route;
    if (route.account) return route.go(by > 0 && route.whole ? 0 : route.step + by);
    const newest = this.detail.shown.last("messages");
    if (!newest) return;
    const hadFocus = document.activeElement === $("step-newest");
    await this.detail.message(newest);
    route.go(0);
    if (hadFocus) $("step-on").focus();
  }

  show() {
    for (const kind of ["ring", "tree"]) $("layout-" + kind).setAttribute("aria-pressed", String(this.layout.kind === kind));
    const a = this.route.account;
    $("stage").classList.toggle("routed", Boolean(a));
    $("stepper").hidden = !a;
    $("step-newest").hidden = Boolean(a) || !this.detail.shown.last("messages");
    if (!a) return;
    set($("step-text"), `“${short(textOf(a), 24)}”`);
    set($("step-hop"), this.#where());
    for (const id of ["step-first", "step-back"]) $(id).setAttribute("aria-disabled", String(this.route.step === 0));
  }

  #where() {
    const { step, hops, unknown } = this.route;
    const peers = [...this.route.peers().values()].filter((p) => p.state !== "source" && ("reached" in p ? p.reached > 0 : true));
    const reached = `reached ${peers.filter((p) => p.state === "has" || p.reached).length} of ${peers.length}`;
    return step > hops ? `${reached}; the way to ${count(unknown, "peer")} is unknown` : `hop ${step} of ${hops}: ${reached}`;
  }
}
