// The smallest example of an anomaly, drawn as a timeline with one lane for each client.
//
// An operation may take a millisecond, and the next may follow a minute later. So the timeline shows the order of events and is not to
// scale: each instant at which an operation begins or ends is one line of a grid.

import { $select } from "./controls.js";
import { $, el, fill, set } from "./dom.js";
import { clock, plain, span } from "./text.js";

const outcomes = { failed: "a definite error", unknown: "result unknown" };

/** momentOf is when to look at an operation: at its answer, or at its request if the result is unknown. */
export const momentOf = (op) => (op.outcome === "unknown" ? op.began : op.ended);

/** placeOperations gives each operation its lane and its first and last grid line. All count from 0. */
export function placeOperations(operations) {
  const lanes = [...new Set(operations.map((op) => op.client + " " + op.name))];
  // Operations that touch at one instant count as concurrent, so a beginning comes before an end.
  const events = operations.flatMap((op) => [{ op, at: op.began, end: 0 }, { op, at: op.ended, end: 1 }]).sort((a, b) => a.at - b.at || a.end - b.end);
  const line = (op, end) => events.findIndex((e) => e.op === op && e.end === end);
  return operations.map((op) => ({ op, lane: lanes.indexOf(op.client + " " + op.name), from: line(op, 0), to: line(op, 1) }));
}

/** Example dispatches "pick" with the operation that the user chooses. */
export class Example extends EventTarget {
  #examples = [];
  #caption = "";
  #bars = []; // {op, button}

  constructor(replay) {
    super();
    this.replay = replay;
    replay.addEventListener("moment", () => this.#mark());
    $("example-choice").addEventListener("change", () => {
      this.show($select("example-choice").selectedIndex);
      this.#pick(this.#bars.find((bar) => bar.op.culprit)?.op);
    });
  }

  /** offer takes a run's examples and shows the first. The caption is the text that the page already has above them. */
  offer(examples, caption) {
    this.#examples = examples;
    this.#caption = caption;
    $("example").hidden = !examples.length;
    $("example-choice").hidden = examples.length < 2;
    $("example-name").hidden = examples.length > 1;
    fill($("example-choice"), examples.map((e) => el("option", {}, plain(e.anomaly))));
    this.show(0);
  }

  show(index) {
    const example = this.#examples[index];
    if (!example) return;
    $select("example-choice").selectedIndex = index;
    set($("example-name"), plain(example.anomaly));
    set($("example-text"), this.#caption.includes(example.text) ? "" : plain(example.text) + ".");
    $("example-beyond").hidden = !example.beyond_maelstrom;
    const placed = placeOperations(example.operations);
    const lanes = [...new Map(placed.map((p) => [p.lane, p.op]))];
    this.#bars = placed.map((p) => ({ op: p.op, button: this.#bar(p) }));
    fill($("example-lanes"), lanes.map(([lane, op]) => laneOf(lane, op)), this.#bars.map((bar) => bar.button));
    $("example-lanes").style.setProperty("--columns", String(2 * placed.length - 1));
    this.#bars.find((bar) => bar.op.culprit)?.button.scrollIntoView({ block: "nearest", inline: "nearest" });
    this.#mark();
  }

  #bar({ op, lane, from, to }) {
    const outcome = outcomes[op.outcome];
    const classes = (op.culprit ? ".culprit" : "") + (outcome ? "." + op.outcome : "");
    const title = `From ${clock(op.began, 4)} to ${clock(op.ended, 4)}. Click to see its messages.`;
    const steps = ((op.culprit ? "✗ " : "") + plain(op.text)).split(/(?<=,) /); // A long transaction wraps between its steps.
    const button = el(
      "button.operation" + classes,
      { type: "button", title, onclick: () => this.#pick(op) },
      el("b", {}, steps.map((step) => [el("span", {}, step), " "])),
      el("small", {}, `at ${clock(op.began, 3)}, `, outcome ?? `took ${span(op.ended - op.began)}`),
    );
    button.style.gridArea = `${lane + 1} / ${from + 2} / auto / ${to + 2}`;
    return button;
  }

  #pick(op) {
    if (op) this.dispatchEvent(new CustomEvent("pick", { detail: op }));
  }

  /** #mark highlights the operations that are in progress at the moment that the page shows. */
  #mark() {
    const { at } = this.replay;
    const slack = 0.002; // ms; times are rounded to the microsecond
    for (const { op, button } of this.#bars) button.setAttribute("aria-current", String(op.began - slack <= at && at <= op.ended + slack));
  }
}

function laneOf(lane, op) {
  const name = el("span.client", {}, plain(op.client), el("span.dim", {}, " at " + plain(op.name)));
  const line = el("span.lane");
  name.style.gridRow = lane + 1;
  line.style.gridRow = lane + 1;
  return [name, line];
}
