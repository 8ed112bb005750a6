// Topics and their filters, by the rules of package wire, which are MQTT's.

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
export const effectOf = (m) => (!m.kept ? "topic" : m.text ? "sets the value of" : "deletes the value of");
