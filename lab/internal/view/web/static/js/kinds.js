// The kinds of frames. Each has a colour and a switch, for the picture, the diagram and the stepper alike.

import { $input } from "./controls.js";
import { $, el, fill, set } from "./dom.js";
import { client } from "./store.js";
import { plain, short } from "./text.js";

// The verbs of each kind. A verb that is in none is "other", and always shown.
const kinds = {
  messages: ["MSG"],
  IHAVE: ["IHAVE"],
  repair: ["GRAFT", "PRUNE", "FOLLOW", "GAP"],
  values: ["table", "SUMS", "VALUE", "SYNCED"],
  links: ["HELLO", "WELCOME", "REFER", "CLOSE", "eof", "reset"],
  announce: ["HEARSAY"],
  shuffle: ["SHUFFLE", "SHUFFLEREPLY"],
  clock: ["CLOCK", "ORIGIN", "LANE"],
  backfill: ["note", "SKIP", "HISTORY", "OLD", "FLOOR", "MORE", "DONE"],
  heartbeats: ["ROOT", "PING", "PONG"],
};
const atFirst = ["messages", "IHAVE", "repair", "values", "links"];
const byWeight = ["messages", "repair", "links", "values", "announce", "IHAVE", "other", "shuffle", "backfill", "heartbeats", "clock"]; // the first colours a packet
const words = { HEARSAY: "announce", table: "note table", eof: "(closed)", reset: "(reset)" };

const kindOf = (verb) => Object.keys(kinds).find((k) => kinds[k].includes(verb)) ?? "other";

/** kindOfType gives a node's message its colour. */
const kindOfType = (type) => (type === "error" ? "repair" : type.endsWith("_ok") ? "other" : "messages");

/** isClientRead reports whether a packet is a read of the lab's client, or the answer to one. */
export const isClientRead = (p) => [p.from, p.to].includes(client) && /^read(_ok)?$/.test(p.frames[0].verb);

/** skipped are the verbs that are left out when only some kinds are shown. Without kinds, those that are shown at first. */
export const skipped = (shown = atFirst) => Object.keys(kinds).flatMap((kind) => (shown.includes(kind) ? [] : kinds[kind]));

export class Kinds {
  #shown = [];
  #types = null; // of the messages of a user's own nodes, which take the place of the kinds
  #hidden = new Set(); // of these
  #more = { client: false, reads: false, text: "" }; // the rest of the filter for nodes

  constructor(dots) {
    this.dots = dots;
    this.#offerKinds();
  }

  #offerKinds() {
    const box = (kind) => el("input", { type: "checkbox", id: "frames-" + kind, onchange: () => this.choose(Object.keys(kinds).filter((k) => $input("frames-" + k).checked)) });
    fill($("frames-kinds"), Object.keys(kinds).map((kind) => el("label.kind-" + kind, { title: kinds[kind].join(", ") }, box(kind), kind)));
    this.choose();
  }

  /** useTypes gives each of these types a switch, in the place of the kinds. */
  useTypes(types) {
    if (JSON.stringify(types) === JSON.stringify(this.#types)) return;
    if (!this.#types) {
      for (const name of ["client", "reads"]) $("frames-" + name).addEventListener("change", () => this.show({ [name]: $input("frames-" + name).checked }));
      $("frames-text").addEventListener("input", () => this.show({ text: $input("frames-text").value }));
    }
    this.#types = types;
    const toggle = (type) => {
      if (!this.#hidden.delete(type)) this.#hidden.add(type);
      this.show();
    };
    const box = (type) => el("input", { type: "checkbox", checked: !this.#hidden.has(type), onchange: () => toggle(type) });
    fill($("frames-kinds"), types.map((type) => el("label.kind-" + kindOfType(type), {}, box(type), plain(type))));
    this.show();
  }

  /** show changes which messages of nodes are shown: {client, reads, text}. */
  show(change = {}) {
    const { client: requests, reads, text } = Object.assign(this.#more, change);
    $input("frames-client").checked = requests;
    $input("frames-reads").checked = reads;
    $input("frames-text").value = text;
    const types = "all types" + (this.#hidden.size ? " but " + plain([...this.#hidden].join(", ")) : "");
    const parts = [types, requests && "the client's requests", reads && "its reads"].filter(Boolean).join(", ");
    set($("frames-shown"), `shown: ${parts}${text && `; only with “${short(text, 20)}”`}`);
  }

  /** choose shows these kinds, and no others. */
  choose(shown = atFirst) {
    this.#shown = Object.keys(kinds).filter((kind) => shown.includes(kind));
    for (const kind of Object.keys(kinds)) $input("frames-" + kind).checked = shown.includes(kind);
    set($("frames-shown"), "shown: " + (this.#shown.join(", ") || "none"));
  }

  /** filter selects the frames that are drawn, and at which a step stops. */
  get filter() {
    const peers = [...this.dots.selected];
    return this.#types ? { skip: [...this.#hidden], peers, ...this.#more } : { skip: skipped(this.#shown), peers };
  }

  /** describe returns a packet's kind, and the names of its frames that are shown, the weightiest first. */
  describe(packet) {
    if (this.#types) return { kind: [packet.from, packet.to].includes(client) ? "announce" : kindOfType(packet.frames[0].verb), names: [plain(packet.frames[0].verb)] };
    const counts = new Map();
    for (const f of packet.frames) counts.set(f.verb, (counts.get(f.verb) ?? 0) + f.count);
    const weight = (verb) => byWeight.indexOf(kindOf(verb));
    const all = [...counts.keys()].sort((a, b) => weight(a) - weight(b));
    const shown = all.filter((verb) => kindOf(verb) === "other" || this.#shown.includes(kindOf(verb)));
    const verbs = shown.length ? shown : all; // a switch has changed since the lab answered
    const name = (verb) => plain(words[verb] ?? verb) + (counts.get(verb) > 1 ? "×" + counts.get(verb) : "");
    return { kind: kindOf(verbs[0]), names: verbs.map(name) };
  }
}
