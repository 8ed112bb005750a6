// The peers: a button each, above the lines. So they have names for those who do not see them, and a focus.

import { $, el, set } from "./dom.js";
import { holdings } from "./holding.js";
import { hueOf } from "./hues.js";
import { ringUpTo } from "./layout.js";
import { clientCount } from "./mqtt.js";
import { placeTags } from "./tags.js";
import { count, ending, label, short, worded } from "./text.js";

// How a peer can stand to the selected message, in words.
const standings = {
  source: "published the message",
  has: "has the message",
  awaits: "gets the message at a later hop",
  lacks: "does not have the message",
  never: "will never get the message",
  aside: "the message is not expected there",
  probably: "probably has the message",
  "on-disk": "has the message on disk",
  replaced: "has replaced the value",
  gone: "has lost the message",
  aged: "no longer keeps the message",
};

const badges = new Map(Object.values(holdings).filter((h) => h.state !== "has").map((h) => [h.state, h.sign]));

export class Dots extends EventTarget {
  selected = new Set();
  #buttons = new Map();
  #values = new Map();

  constructor(box) {
    super();
    this.box = box;
    box.addEventListener("click", (e) => {
      const n = Number(e.target.closest(".dot")?.dataset.n);
      if (n) this.toggle(n, e.shiftKey || e.ctrlKey || e.metaKey);
    });
    for (const type of ["pointerover", "pointerout", "focusin", "focusout"]) box.addEventListener(type, (e) => this.#hover(e));
  }

  /** show has the buttons be the peers, and stand where they should. Standing is how they stand to a message, which may be selected. */
  show(store, layout, standing, selected) {
    const aside = selected ? { state: "aside", copies: 0 } : null;
    const places = layout.places;
    this.box.style.setProperty("--r", layout.radius + "px");
    this.box.classList.toggle("small", layout.radius < 9);
    this.box.classList.toggle("standing", standing.size > 0);
    for (const [n, b] of this.#buttons) {
      if (!places.has(n)) {
        b.button.remove();
        this.#buttons.delete(n);
        this.selected.delete(n);
      }
    }
    for (const [n, p] of places) {
      const peer = store.peers.get(n) ?? store.services.get(n);
      if (!peer) continue;
      let b = this.#buttons.get(n);
      if (!b) this.#buttons.set(n, (b = this.#make(n)));
      this.#move(b, p);
      this.#look(b, peer, store, peer.service ? null : (standing.get(n) ?? aside));
    }
    this.showValues(this.#values);
    $("empty").hidden = places.size > 0;
  }

  /** showValues writes beside each dot what it has of one topic. Among many peers only a difference is marked. It reports a change. */
  showValues(values) {
    const changed = JSON.stringify([...values]) !== JSON.stringify([...this.#values]);
    const crowd = this.#buttons.size > ringUpTo;
    this.#values = values;
    this.box.classList.toggle("crowd", crowd);
    for (const [n, b] of this.#buttons) {
      const v = values.get(n);
      set(b.value, !v ? "" : !crowd ? v.text : v.class === "same" ? "" : (v.letter ?? ""));
      const classes = "value " + (v?.class ?? "");
      if (b.value.className !== classes) b.value.className = classes;
    }
    return changed;
  }

  /** showSaid marks a message's publisher, and puts a text beside it. Peer 0 marks none. */
  showSaid(peer, text) {
    for (const [n, b] of this.#buttons) {
      b.button.classList.toggle("speaks", n === peer);
      set(b.said, n === peer ? text : "");
    }
  }

  /** showTags moves each peer's tags off the ways that are drawn. */
  showTags(layout, ways) {
    const tagged = [...this.#buttons].filter(([, b]) => b.tags.textContent);
    const sizes = new Map(tagged.map(([n, b]) => [n, { width: b.tags.offsetWidth, height: b.tags.offsetHeight }]));
    for (const [n, box] of placeTags(sizes, layout, ways)) {
      const b = this.#buttons.get(n);
      b.tags.classList.toggle("left", box.left + box.width / 2 < b.x);
      b.tags.style.transform = `translate(${(box.left - b.x).toFixed(1)}px, ${(box.top - b.y).toFixed(1)}px)`;
    }
  }

  #make(n) {
    const number = el("span.number", {}, label(n));
    const name = el("span.name");
    const badge = el("span.badge");
    const value = el("span.value");
    const clients = el("span.clients");
    const signs = el("span.signs");
    const condition = el("span.condition");
    const said = el("span.said");
    const tags = el("span.tags", {}, signs, name, condition, value, badge, clients, said);
    const button = el("button", { type: "button", class: "dot " + hueOf(n), "data-n": n, "aria-pressed": "false" }, el("span.disc"), number, tags);
    // In the order of their numbers, which is the order of the Tab key.
    const after = [...this.#buttons.keys()].filter((m) => m > n).sort((a, b) => a - b)[0];
    this.box.insertBefore(button, after ? this.#buttons.get(after).button : null);
    return { button, tags, signs, condition, name, badge, value, clients, said, x: NaN, y: NaN, look: "" };
  }

  #move(b, p) {
    if (b.x === p.x && b.y === p.y) return;
    b.x = p.x;
    b.y = p.y;
    b.button.style.transform = `translate(${p.x.toFixed(1)}px, ${p.y.toFixed(1)}px)`;
  }

  #look(b, peer, store, standing) {
    const chosen = this.selected.has(peer.number);
    const look = [peer.name, peer.alive, peer.paused, peer.root, peer.unreachable, peer.part, peer.ended, peer.faults, chosen, store.figures?.parts, peer.out_of_reach, standing?.state, standing?.copies, peer.mqtt?.connections].join();
    if (look === b.look) return;
    b.look = look;
    const c = b.button.classList;
    c.toggle("service", Boolean(peer.service));
    c.toggle("dead", !peer.alive);
    c.toggle("paused", peer.paused);
    c.toggle("root", peer.root);
    c.toggle("unreachable", peer.unreachable);
    c.toggle("hurt", Boolean(peer.alive && peer.faults?.length));
    c.toggle("chosen", chosen);
    for (const state of Object.keys(standings)) c.toggle(state, state === standing?.state);
    set(b.signs, (peer.root ? "★" : "") + (c.contains("hurt") ? "⚡" : ""));
    set(b.condition, peer.paused ? "paused" : "");
    set(b.badge, standing?.copies > 1 ? "×" + standing.copies : (badges.get(standing?.state) ?? ""));
    set(b.clients, String(peer.mqtt?.connections || ""));
    b.button.setAttribute("aria-pressed", String(chosen));
    // A name that says no more than the number does is not shown: the picture is full enough.
    set(b.name, ["peer-" + peer.number, label(peer.number)].includes(peer.name) ? "" : short(peer.name, 14));
    b.button.setAttribute("aria-label", this.#describe(peer, store, standing));
  }

  #describe(peer, store, standing) {
    const words = [short(peer.name, 70)];
    if (!peer.alive) words.push(ending(peer));
    if (peer.paused) words.push("paused");
    if (peer.root) words.push("root");
    if (peer.unreachable) words.push("cannot be dialled");
    if (peer.alive) words.push(...(peer.faults ?? []));
    if (clientCount(peer)) words.push(clientCount(peer));
    if (peer.part && store.figures?.parts > 1) words.push("part " + peer.part);
    if (standing) words.push(worded(standings[standing.state]));
    if (standing?.copies > 1) words.push(count(standing.copies, "copy"));
    return words.join(", ");
  }

  toggle(n, more) {
    const off = this.selected.has(n) && (more || this.selected.size === 1);
    if (!more) this.selected.clear();
    if (off) this.selected.delete(n);
    else this.selected.add(n);
    this.dispatchEvent(new Event("select"));
  }

  select(numbers) {
    this.selected = new Set(numbers);
    this.dispatchEvent(new Event("select"));
  }

  /** go moves the focus to the nearest dot in a direction, or to the first. */
  go(dx, dy) {
    const here = this.#buttons.get(Number(document.activeElement?.dataset?.n));
    const all = [...this.#buttons.values()];
    if (!here) return all[0]?.button.focus();
    let best = null;
    let least = Infinity;
    for (const b of all) {
      const x = b.x - here.x;
      const y = b.y - here.y;
      const ahead = x * dx + y * dy;
      if (b === here || ahead <= 1) continue;
      const far = ahead + 2.2 * Math.abs(x * dy - y * dx);
      if (far < least) [least, best] = [far, b];
    }
    best?.button.focus();
  }

  #hover(e) {
    const n = Number(e.target.closest?.(".dot")?.dataset.n);
    const enter = e.type === "pointerover" || e.type === "focusin";
    if (n) this.dispatchEvent(new CustomEvent("hover", { detail: enter ? n : 0 }));
  }
}
