// The MQTT clients of a peer. A client chooses its own ID and user name, so both are only ever text.

import { el } from "./dom.js";
import { count, plain, short } from "./text.js";

/** clientCount is "3 MQTT clients", and empty for a peer that has none. */
export const clientCount = (peer) => (peer.mqtt?.connections ? count(peer.mqtt.connections, "MQTT client") : "");

/** clientTable lists a peer's clients. It is null for a peer without a server. */
export function clientTable(peer) {
  if (!peer.mqtt) return null;
  const { connections, clients } = peer.mqtt;
  if (!connections) return el("p.none", {}, "no MQTT clients");
  const heads = ["client", "user", "protocol", "session", "filters"].map((h) => el("th", { scope: "col" }, h));
  return [
    el("h3", {}, clientCount(peer)),
    el("table.links.clients", {}, el("thead", {}, el("tr", {}, heads)), el("tbody", {}, clients.map(row))),
    connections > clients.length ? el("p.dim", {}, `and ${count(connections - clients.length, "other")}`) : null,
  ];
}

function row(c) {
  return el(
    "tr",
    {},
    el("td", { title: `${plain(c.id)} from ${plain(c.addr)}` }, el("bdi", {}, short(c.id, 32))),
    el("td", {}, el("bdi", {}, short(c.user || "–", 20))),
    el("td", {}, `${plain(c.protocol)}, ${plain(c.transport)}`),
    el("td", {}, c.persistent ? "persistent" : "clean"),
    el("td", {}, c.filters),
  );
}
