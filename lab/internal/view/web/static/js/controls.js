// Finds the page's controls by their IDs. Unlike $, these functions check an element's class, so the type checker knows it too.

import { $ } from "./dom.js";

/**
 * @template {HTMLElement} T
 * @param {new () => T} kind
 * @returns {(id: string) => T}
 */
function finder(kind) {
  return (id) => {
    const found = $(id);
    if (found instanceof kind) return found;
    throw new TypeError(`the page has no ${kind.name} with the ID ${id}`);
  };
}

export const $dialog = finder(HTMLDialogElement);
export const $input = finder(HTMLInputElement);
export const $link = finder(HTMLAnchorElement);
export const $select = finder(HTMLSelectElement);
