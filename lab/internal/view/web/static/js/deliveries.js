// A message's deliveries as a waterfall: each peer beneath its sender, with a bar from the sender's time to its own.

import { bar, linear, logarithmic, ruler } from "./axis.js";
import { el } from "./dom.js";
import { hueOf } from "./hues.js";
import { plain, short, span, worded } from "./text.js";

const few = 8; // rows that fit even if each is high
const wide = 100; // if the last delivery is so many times later than the first, a linear axis hides the early ones

/** deliveries draws an account. scale is {log, toggle}: whether the user wants a logarithmic axis, and how that is changed. */
export function deliveries(account, nameOf, scale) {
  const times = account.tree.map((t) => t.at_ms).filter((ms) => ms > 0);
  const first = Math.min(...times);
  const last = Math.max(0, ...times);
  const isWide = last > first * wide;
  const axis = isWide && scale.log ? logarithmic(first, last) : linear(last);
  const toggle = el("button", { type: "button", id: "log-scale", "aria-pressed": String(scale.log), onclick: scale.toggle }, "log scale");
  // However deep the tree is, there is room for a name like peer-50.
  const deepest = Math.max(1, ...account.tree.map((t) => t.depth));
  const indent = Math.min(0.9, 6 / deepest);
  const arrivals = new Map(account.tree.map((t) => [t.peer, t.at_ms]));
  const rows = account.tree.map((t) => row(t, axis, arrivals.get(t.from), indent, nameOf));
  const box = el(rows.length <= few ? "div.waterfall.few" : "div.waterfall", {}, times.length ? ruler(axis, isWide && toggle) : null, el("ol.tree", { "aria-label": "How the message travelled" }, rows));
  box.style.setProperty("--name", Math.max(7, deepest * indent + 6) + "em");
  return box;
}

/** row is one delivery. sent is when its sender had the message; if that is unknown, the bar only marks the arrival. */
function row(t, axis, sent, indent, nameOf) {
  const timed = t.at_ms >= 0;
  const name = el("span.name", {}, short(t.name, 24));
  name.style.paddingLeft = (t.from ? t.depth : 0) * indent + "em"; // without a sender it is beneath no other peer
  const why = [t.why, t.how || !t.depth ? "" : "sender unknown: its span is missing"].filter(Boolean).join("; ");
  return el(
    "li",
    { class: hueOf(t.peer), "data-peer": t.peer, title: t.from ? `sent by ${short(nameOf(t.from), 30)}` : undefined },
    name,
    el("span.lane", {}, timed && bar(axis, sent >= 0 ? Math.min(sent, t.at_ms) : t.at_ms, t.at_ms, { message: "eager", read: "unknown" }[t.how] ?? (t.how || "unknown"))),
    el("span.took", {}, t.depth ? span(t.at_ms) : ""),
    el("span.how", {}, how(t)),
    why || t.copies?.length ? el("span.why", {}, plain(why), duplicates(t.copies ?? [], Boolean(why))) : null,
  );
}

/** how is how a message came, in the words of `lab explain`. */
function how(t) {
  if (t.depth === 0) return worded("published");
  if (t.type) return short(t.type, 14);
  return { message: "got it", read: "seen in a read" }[t.how] ?? (plain(t.how) || "?");
}

function duplicates(copies, afterText) {
  if (!copies.length) return null;
  const title = copies.map((c) => `${short(c.name, 24)} at ${span(c.at_ms)}`).join(", ");
  return el("span.copy", { title }, (afterText ? "; " : "") + "again from " + copies.map((c) => short(c.name, 24) + (c.type ? ` (${short(c.type, 24)})` : "")).join(", "));
}
