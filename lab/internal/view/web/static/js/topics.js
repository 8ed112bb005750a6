// Topics and their filters, by the rules of package wire, which are MQTT's.

import { span } from "./text.js";

/** wrongFilter says why a text is no filter, or nothing. */
export function wrongFilter(filter) {
  const levels = filter.split("/");
  if (levels.some((level) => level.length > 1 && /[+#]/.test(level))) return "A wildcard must stand alone in its level, as in prices/+/milk or prices/#.";
  if (levels.slice(0, -1).includes("#")) return "# must be the last level. + matches one level.";
  return "";
}

/** matches reports whether a filter selects a topic. A plain message has none, and no filter selects it. */
export function matches(filter, topic) {
  if (!topic || (topic.startsWith("$") && !filter.startsWith("$"))) return false;
  const wanted = filter.split("/");
  const levels = topic.split("/");
  for (const [i, want] of wanted.entries()) {
    if (want === "#") return true;
    if (i === levels.length || (want !== "+" && want !== levels[i])) return false;
  }
  return wanted.length === levels.length;
}

/** textOf is what stands for a message in a list or a heading. A deletion has no text. */
export const textOf = (m) => (m.kept && !m.text ? "(deleted)" : m.text);

/** effectOf says what a message does with its topic. */
export const effectOf = (m) => (!m.kept ? "topic" : m.text ? (m.now ? "had set the value of" : "sets the value of") : "deletes the value of");

/** kindOf says in a sentence what kind a message is, or nothing for an event without a time to live. */
export function kindOf(m) {
  const transient = m.transient ? "A transient message: it is on no disk, and a peer that misses it counts no loss." : "";
  const ttl = m.ttl_ms ? `Its time to live is ${span(m.ttl_ms)}: no reader gets it later.` : "";
  return `${transient} ${ttl}`.trim();
}
