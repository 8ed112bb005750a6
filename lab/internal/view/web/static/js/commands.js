// Where the lab may not break peers itself, the page offers commands for the user's terminal.

import { $dialog } from "./controls.js";
import { $, set } from "./dom.js";
import { plain } from "./text.js";

// The end of the lab's reason, if a command would give it the Docker socket. It has a form for each shell.
const socketCommand = /(echo LAB_SOCKET=.*) \(in PowerShell: (.*)\)$/;

export class Commands {
  constructor(lab, store) {
    this.lab = lab;
    this.store = store;
    $("socket-open").addEventListener("click", () => $dialog("socket").showModal());
    for (const name of ["command", "socket-command", "socket-powershell"]) {
      $(name + "-copy").addEventListener("click", () => copy($(name), $(name + "-copy")));
    }
  }

  /** show offers the command for the chosen peers, and says why the page has no buttons for them. */
  show(chosen) {
    const why = this.lab.info?.why ?? "";
    const [, socket = "", powerShell = ""] = why.match(socketCommand) ?? [];
    set($("socket-command"), plain(socket));
    set($("socket-powershell"), plain(powerShell));
    $("socket-open").hidden = !socket;
    set($("only"), plain(why));
    $("only").hidden = !why || Boolean(socket);

    const command = why ? commandFor(chosen, this.store.welcome.kill_prefix) : "";
    if (command !== $("command").textContent) set($("command-copy"), "copy");
    set($("command"), command);
    $("terminal").hidden = !command;
  }

  /** shorten replaces a reason that ends with the long command. That has its own button. */
  shorten(why) {
    if (!socketCommand.test(why)) return why;
    return "This lab only watches. Click a peer for a command to run in a terminal.";
  }
}

/**
 * hasContainerNumber reports whether a peer's number is its container's. A peer that has not
 * learned its name from compose gets any free number, and a command would hit another container.
 */
export const hasContainerNumber = (peer) => !peer.visitor && peer.name === "peer-" + peer.number;

/**
 * commandFor kills the running peers, or else starts the ended ones. It names containers by their
 * numbers, because a peer chooses its own name, and the user pastes this text into a shell.
 */
function commandFor(chosen, killPrefix = "") {
  const container = killPrefix.split(" ").at(-1);
  const ours = container ? chosen.filter(hasContainerNumber) : [];
  const running = ours.filter((p) => p.alive || p.out_of_reach);
  const [verb, peers] = running.length ? ["kill", running] : ["start", ours];
  return peers.length ? `docker ${verb} ${peers.map((p) => container + p.number).join(" ")}` : "";
}

/** copy puts an element's text on the clipboard. If the browser refuses, it selects the text. */
async function copy(text, button) {
  try {
    await navigator.clipboard.writeText(text.textContent);
    set(button, "copied");
  } catch {
    getSelection().selectAllChildren(text);
    set(button, "press Ctrl+C");
  }
}
