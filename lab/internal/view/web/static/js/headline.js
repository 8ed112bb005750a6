// The two lines above the picture. They say what it shows, and lead to the traces of that.

import { $, el, fill, set } from "./dom.js";
import { fates } from "./holding.js";
import { isLeaving, mends, nameOfFault } from "./strip.js";
import { count, plain, sentence, short, span } from "./text.js";
import { textOf } from "./topics.js";

export class Headline extends EventTarget {
  #links = ""; // as they are shown; a link that has the focus must not be replaced needlessly

  constructor(lab) {
    super();
    this.lab = lab;
  }

  /** show tells of the selected message if there is one, and otherwise of the story. */
  show(store, story, selected) {
    const box = $("headline");
    box.hidden = this.lab.inLesson || this.lab.ofNodes || !store.peers.size;
    if (box.hidden) return;
    const message = selected ?? story.message;
    const fault = selected ? null : story.fault;
    const [title, text] = fault ? aboutFault(fault) : message ? aboutMessage(message, store) : aboutMesh(store);
    set($("headline-title"), title);
    set($("headline-text"), text);
    box.className = !fault ? "" : mends(fault) || isLeaving(fault) ? "mended" : "broken";
    box.ariaLive = fault ? "polite" : "off"; // Traffic would keep a screen reader talking.
    const begins = !fault && (!message || message.n === 1 || message.id === store.welcome.greeting);
    this.#showLinks(fault, message, begins ? store.welcome.formed : "");
  }

  #showLinks(fault, message, formed) {
    const trace = fault ? fault.traced && fault.trace : message?.trace;
    const look = JSON.stringify([trace, Boolean(fault), formed, this.lab.jaegerPage]);
    if (look === this.#links) return;
    this.#links = look;
    const link = (id, to, text) => {
      const href = to && this.lab.jaeger(to);
      return href ? el("a", { id, href, target: "_blank", rel: "noopener noreferrer" }, text + " ↗") : null;
    };
    const open = () => this.dispatchEvent(new CustomEvent("trace", { detail: fault }));
    fill(
      $("headline-links"),
      fault && trace ? el("button", { type: "button", onclick: open }, "its steps") : null,
      link("headline-trace", trace, "its trace in Jaeger"),
      link("headline-formed", formed, "how the mesh formed"),
    );
  }
}

/** A fault's title may begin with a peer's name, so it keeps its case. */
const aboutFault = (fault) => [short(nameOfFault(fault), 80), sentence(plain(fault.text))];

function aboutMessage(m, store) {
  const fate = store.fates.get(m.n);
  return [`“${short(textOf(m), 48)}”`, `Sent by ${short(m.name, 24)}. ${fate ? fates[fate].sentence : reach(m)}`];
}

function reach({ died, heard, owed, took_ms: took }) {
  if (died) return "It died with its publisher.";
  if (!owed) return "No other peer expects it.";
  if (heard < owed) return `It has reached ${heard} of ${count(owed, "other peer")}.`;
  const all = owed === 1 ? "the other peer" : `all ${owed} other peers`;
  return `It reached ${all}${took >= 0 ? " in " + span(took) : ""}.`;
}

function aboutMesh({ figures }) {
  const peers = figures?.peers ?? 0;
  if (peers === 0) return ["No peer is running", ""];
  if (peers === 1) return ["One peer, and no neighbor yet", "It announces itself, so that other peers find it."];
  if (!figures.meshed) return [`${peers} peers are finding each other`, "Each announces itself, and dials those that answer."];
  return [`${peers} peers have found each other`, "There is no server. They pass messages on along the solid lines."];
}
