// What a peer has of a message now, and what has become of a message: the lab's letters and words, for people.

/** holdings has, by the letter in a row of the grid, a class, a sign and words. */
export const holdings = {
  h: { state: "has", sign: "●", words: "has it" },
  p: { state: "probably", sign: "○", words: "probably has it", more: "it started later, or is out of reach" },
  d: { state: "on-disk", sign: "▤", words: "on disk", more: "it is down, and has it in its data folder if that was synced" },
  r: { state: "replaced", sign: "↷", words: "replaced", more: "a later write has won in its table" },
  x: { state: "gone", sign: "∅", words: "gone", more: "it had it, and lost it when it ended" },
  o: { state: "aged", sign: "·", words: "too old", more: "its log no longer reaches back to it" },
  "!": { state: "lacks", sign: "!", words: "not yet" },
  n: { state: "never", sign: "✕", words: "never", more: "no peer can give it the message" },
  "-": { state: "aside", sign: "", words: "not expected" },
};

/** fates has, by the lab's word for a message that no living peer has, a label and a sentence. */
export const fates = {
  replaced: { label: "replaced", sentence: "Replaced: a later write has won, and no peer has this value now." },
  "on-disk": { label: "on disk", sentence: "On disk: every peer that has it is down." },
  gone: { label: "gone", sentence: "Gone: every peer that had it has ended, and none has it on a disk." },
  aged: { label: "too old", sentence: "Too old: the peers no longer keep it." },
};

/** versionOf is how one of a topic's values is told from the others: by a letter, and by a colour. */
export const versionOf = (i) => ({ letter: String.fromCharCode(65 + (i % 26)), class: "version-" + (i % 4) });

/** lacking says why a peer had not heard the message m at a moment in the past. letter is the peer's in the grid, if any. */
export function lacking(m, letter) {
  const expired = letter === "n" || m.expired >= m.owed - m.heard;
  if (m.kept && letter === "h") return { by_round: true, why: "had the value, from the table of a neighbor" + (expired ? ": the message had expired" : "") };
  if (letter === "r") return { why: "had a newer value of this topic" };
  return { why: expired ? "missed it: no peer kept it any more" : "did not have it yet" };
}
