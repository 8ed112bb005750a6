// A time axis that the bars of a waterfall share. It begins at 0, and ends at or after the last of them.

import { el } from "./dom.js";

/** linear is an axis up to the next round time: {at: where a time in ms lies, from 0 to 1; ticks}. */
export function linear(most) {
  const least = Math.max(most, 0.01);
  const power = 10 ** Math.floor(Math.log10(least));
  const end = [1, 2, 3, 4, 5, 6, 8, 10].map((k) => k * power).find((t) => t >= least);
  return { at: (ms) => ms / end, ticks: [0, end / 2, end] };
}

/** logarithmic is an axis over whole powers of ten. What is before its first tick lies at that tick. */
export function logarithmic(least, most) {
  const last = Math.ceil(Math.log10(most));
  const below = Math.ceil(Math.log10(least)) - 1;
  const first = below - ((last - below) % 2); // so that the tick in the middle is a power of ten too
  const at = (ms) => Math.max(0, (Math.log10(ms) - first) / (last - first));
  return { at, ticks: [first, (first + last) / 2, last].map((power) => 10 ** power) };
}

/** bar is a bar between two times. One that is too short to be seen keeps a least width, by its style. */
export function bar(axis, from, to, classes) {
  const e = el("span.run." + classes);
  e.style.left = `min(${100 * axis.at(from)}%, 100% - 2px)`;
  e.style.width = 100 * Math.max(0, axis.at(to) - axis.at(from)) + "%";
  return e;
}

/** ruler is the row of ticks above the bars, and what stands to its right. */
export function ruler(axis, ...beside) {
  const ticks = axis.ticks.map((ms) => el("span", {}, label(ms)));
  return el("div.ruler", {}, el("span"), el("span.ticks", { "aria-label": "time axis" }, ticks), el("span.beside", {}, beside));
}

function label(ms) {
  const round = (n) => String(Number(n.toPrecision(3)));
  if (ms === 0) return "0";
  return ms < 1000 ? round(ms) + " ms" : round(ms / 1000) + " s";
}
