// The legend beneath the picture. It explains what the picture shows now, and nothing else.

import { $, set } from "./dom.js";
import { newFor } from "./scene.js";
import { key } from "./store.js";
import { short } from "./text.js";
import { textOf } from "./topics.js";

export function showLegend({ store, scene, route, replay, flights }) {
  const keys = new Set([...scene.standing().values()].map((s) => s.state));
  for (const arrow of scene.arrows()) keys.add(["eager", "message"].includes(arrow.how) ? "pushed" : arrow.how);
  if (!route.account) {
    const covered = new Set(scene.arrows().map((a) => key(a.from, a.to)));
    for (const [k, l] of store.links) {
      if (covered.has(k) && l.state === "up") continue;
      keys.add(l.state === "dying" ? "lost" : replay.lab.workload === "broadcast" ? "neighbors" : replay.lab.ofNodes ? "reach" : l.eager ? "eager" : "lazy");
      if (performance.now() - l.born < newFor || scene.isNew(l)) keys.add("new");
    }
    for (const p of store.peers.values()) {
      if (p.root) keys.add("root");
      if (p.unreachable) keys.add("unreachable");
      if (p.alive && p.faults?.length) keys.add("hurt");
    }
    if (store.services.size) keys.add("service");
    if (scene.broken().length) keys.add("lost");
    if (covered.size) keys.add("source");
    if (scene.pulses.moving) keys.add("pulse");
  }
  for (const state of flights.states) keys.add(state);
  for (const item of $("legend").children) item.toggleAttribute("hidden", !keys.has(item.getAttribute("data-key")));
  const m = route.account ? null : store.last("messages");
  set($("legend-has"), m ? `has “${short(textOf(m), 12)}”` : "has it");
}
