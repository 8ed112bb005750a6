// Words and numbers for people.

// What would end a line, or reorder what stands beside it, is written out, as the lab's commands do. Isolating it in
// CSS would keep the neighbours in order but still show a name that reads as another one.
const unsafe = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** plain is a peer's text, made inert. */
export function plain(s) {
  return String(s ?? "").replace(unsafe, (c) => {
    if (c === "\n") return "\\n";
    if (c === "\t") return "\\t";
    const n = c.codePointAt(0);
    return n < 0x100 ? "\\x" + n.toString(16).padStart(2, "0") : "\\u" + n.toString(16).padStart(4, "0");
  });
}

/** short cuts a text to so many characters. */
export function short(s, most) {
  const all = [...plain(s)];
  return all.length > most ? all.slice(0, most - 1).join("") + "…" : all.join("");
}

/** sentence begins a text with a capital, unless that is a peer's name, and ends it with a period. */
export const sentence = (text) => text && text.replace(/^[a-z](?=[a-z]*[ ,;:])/, (first) => first.toUpperCase()).replace(/([^.…])$/, "$1.");

/** span is a duration in milliseconds: 0.4 ms, 11 ms, 4.2 s, 9 min 51 s. */
export function span(ms) {
  if (!(ms >= 0)) return "–";
  if (ms < 10) return ms.toFixed(1) + " ms";
  if (ms < 1000) return Math.round(ms) + " ms";
  if (ms < 60000) return (ms / 1000).toFixed(1) + " s";
  const s = Math.round(ms / 1000);
  return Math.floor(s / 60) + " min " + (s % 60) + " s";
}

let origin = null; // of a lesson, which has no time of day

/** countFrom has all times be seconds since then. */
export function countFrom(ms) {
  origin = ms;
}

/** clock is the time of day, with so many decimals. With six it leaves out the hour. */
export function clock(ms, decimals = 0) {
  if (origin !== null) return ((ms - origin) / 1000).toFixed(Math.max(1, decimals)) + " s";
  const d = new Date(ms);
  const two = (n) => String(n).padStart(2, "0");
  const t = `${two(d.getHours())}:${two(d.getMinutes())}:${two(d.getSeconds())}`;
  if (decimals === 6) return t.slice(3) + "." + String(Math.round(ms * 1000) % 1e6).padStart(6, "0");
  return decimals ? t + "." + String(d.getMilliseconds()).padStart(3, "0").slice(0, decimals) : t;
}

/** dayAndClock is a time that may be on another day: Mon 28 Dec 09:30:00. */
export function dayAndClock(ms) {
  if (origin !== null) return ms - origin < 3600_000 ? clock(ms) : ((ms - origin) / 3600_000).toFixed(1) + " h after the start";
  const day = new Date(ms).toLocaleDateString("en-GB", { weekday: "short", day: "numeric", month: "short" });
  return day.replace(",", "") + " " + clock(ms);
}

let nameOf = null; // of a user's own nodes, which are never called by their numbers

const ofNodes = { peer: "node", Peer: "Node", mesh: "network", root: "first node", published: "sent" };

/** useNames has the page speak of nodes, by the names that a function gives. */
export function useNames(names) {
  nameOf = names;
}

/** label is the shortest name of a peer. */
export const label = (n) => (nameOf ? nameOf(n) : String(n));

/** worded is a text of the page's own, with the word for those that the lab runs. */
export const worded = (text) => (nameOf ? text.replace(/\b(?:[Pp]eer|mesh|root|published)/g, (word) => ofNodes[word]) : text);

/** ranges is numbers in few words: 1–15, 18. */
export function ranges(numbers) {
  const runs = [];
  for (const n of [...numbers].sort((a, b) => a - b)) {
    if (runs.at(-1)?.last === n - 1) runs.at(-1).last = n;
    else runs.push({ first: n, last: n });
  }
  return runs.map(({ first, last }) => (first === last ? label(first) : `${label(first)}–${label(last)}`)).join(", ");
}

/** count is a number of things: 1 peer, 2 peers. */
export function count(n, word) {
  const thing = worded(word);
  if (n === 1) return "1 " + thing;
  return n + " " + (thing.endsWith("y") ? thing.slice(0, -1) + "ies" : thing + "s");
}

/** ending is what became of a peer that is not known to run. */
export const ending = (peer) => (peer.out_of_reach ? "out of reach" : ({ kill: "killed", stop: "stopped" }[peer.ended] ?? "ended"));

/** list is numbers as people type them. */
export const list = (numbers) => numbers.map(label).join(", ");
