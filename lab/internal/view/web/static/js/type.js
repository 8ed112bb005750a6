// Large type, for a projector. All sizes of text are relative to the root's.

import { $ } from "./dom.js";

const stored = "hearsay-large-type";

export class TypeSize extends EventTarget {
  large = false;

  constructor() {
    super();
    $("type").addEventListener("click", () => this.toggle());
    this.#set(new URLSearchParams(location.search).get("type") === "large" || remember(() => localStorage.getItem(stored)) === "true");
  }

  toggle() {
    this.#set(!this.large);
    remember(() => localStorage.setItem(stored, String(this.large)));
    this.dispatchEvent(new Event("change"));
  }

  #set(large) {
    this.large = large;
    document.documentElement.classList.toggle("large", large);
    $("type").setAttribute("aria-pressed", String(large));
  }
}

/** remember uses the browser's storage. A browser that allows none throws, and then the choice lasts for this page. */
function remember(use) {
  try {
    return use();
  } catch {
    return null;
  }
}
