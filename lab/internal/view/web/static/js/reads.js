// The counter's chart: what each node reads over time, and the sum of the adds that were acknowledged. Cuts are shaded.

import { $, el, fill, svg } from "./dom.js";
import { clock, label, plain } from "./text.js";

const liveFor = 60_000; // ms of the past that a live chart shows
const colours = 6;
const sum = 0; // stands for the sum, where an answer has its node

const classOf = (n) => (n === sum ? "sum" : "series-" + ((n - 1) % colours));

/** readsOf are the latest reads of the living nodes, as [node, text]. */
export const readsOf = (store) => [...store.peers.values()].filter((p) => p.alive && p.number in store.latest).map((p) => [p.number, store.latest[p.number]]);

export const sumOf = (store) => store.latest[sum] ?? "0";

/** showReads draws the answers of the store `all`. The store `shown` is that of the moment `at`. */
export function showReads(all, shown, at, until) {
  const box = $("reads-chart");
  const { clientWidth: width, clientHeight: height } = box;
  if (!width) return;
  const answers = all.order.answers.map((n) => all.answers.get(n));
  const from = Math.max(answers[0]?.at ?? until, Math.min(at, until) - liveFor);
  const to = Math.min(Math.max(until, from + 1000), Math.max(from + liveFor, at));
  const series = seriesOf(answers, from, to);
  const values = [...series.values()].flat().map((point) => point.value);
  const low = values.length ? Math.min(...values) : 0;
  const high = Math.max(low + 1, ...values);
  const unit = parseFloat(getComputedStyle(box).fontSize);
  const plot = { left: unit * (1 + 0.62 * String(high).length), right: width - unit, top: unit * 1.6, bottom: height - unit * 1.8 };
  const x = (t) => plot.left + ((plot.right - plot.left) * (Math.max(from, Math.min(to, t)) - from)) / (to - from);
  const y = (value) => plot.bottom - ((plot.bottom - plot.top) * (value - low)) / (high - low);
  const steps = (points) => points.map((p, i) => (i ? `H${x(p.at).toFixed(1)}V` : `M${x(p.at).toFixed(1)} `) + y(p.value).toFixed(1)).join("") + `H${x(until)}`;
  const text = (left, top, anchor, words) => svg("text", { x: left, y: top, "text-anchor": anchor }, words);
  const shade = (cut) => [svg("rect", { class: "cut", x: x(cut.from), y: plot.top, width: x(cut.to) - x(cut.from), height: plot.bottom - plot.top }), text(x(cut.from), plot.top - 4, "start", "cut")];
  fill(
    box,
    svg(
      "svg",
      { width, height, role: "img", "aria-label": "What each node reads, over time" },
      cutsOf(all, until).filter((cut) => cut.to > from && cut.from < to).map(shade),
      svg("path", { class: "axes", d: `M${plot.left} ${plot.top}V${plot.bottom}H${plot.right}` }),
      [low, high].map((value) => text(plot.left - 4, y(value) + unit * 0.3, "end", value)),
      text(plot.left, height - 4, "start", clock(from)),
      text(plot.right, height - 4, "end", clock(to)),
      [...series].sort(([a], [b]) => a - b).map(([n, points]) => svg("path", { class: classOf(n), "data-n": n, d: steps(points) })),
      at < until && svg("path", { class: "moment", d: `M${x(at)} ${plot.top}V${plot.bottom}` }),
    ),
  );
  const key = (n, words) => el("li", {}, el("span.swatch." + classOf(n)), words);
  fill($("reads-legend"), key(sum, `acknowledged adds: ${sumOf(shown)}`), readsOf(shown).map(([n, read]) => key(n, `${label(n)} reads ${plain(read)}`)));
}

/** seriesOf has, by node, its points up to `to`. It begins with the one that still holds at `from`. */
function seriesOf(answers, from, to) {
  const series = new Map();
  for (const { peer, at, text } of answers) {
    const value = Number(text);
    if (at > to || !Number.isFinite(value)) continue;
    if (at <= from || !series.has(peer)) series.set(peer, []);
    series.get(peer).push({ at, value });
  }
  return series;
}

/** cutsOf are the times during which the network was cut. */
function cutsOf(store, until) {
  const cuts = [];
  let open = null;
  for (const fault of store.order.faults.map((n) => store.faults.get(n))) {
    if (fault.cut === true && !open) cuts.push((open = { from: fault.at, to: until }));
    if (fault.cut !== false || !open) continue;
    open.to = fault.at;
    open = null;
  }
  return cuts;
}
