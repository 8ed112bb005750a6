// Peers also open links for other reasons than a fault. Its trace has those that the headline counts.

import { mends } from "./strip.js";
import { read } from "./waterfall.js";

/** learnOpened tells a story which links its fault has led to, once that is final. It reports whether it did. */
export async function learnOpened(story, lab, store) {
  const { fault } = story;
  if (!fault?.traced || mends(fault) || story.opened?.trace === fault.trace) return false;
  const opened = { trace: fault.trace, links: null };
  story.opened = opened;
  // Without the trace, all links since the fault stay marked. The details ask too, and show the error.
  const answer = await lab.trace(fault.trace).catch(() => null);
  if (!answer) return false;
  const dials = read(answer).filter((s) => s.attributes["hearsay.outcome"] === "linked");
  const isDialled = ({ from, to }) => dials.some((s) => s.name.startsWith(`${store.name(from)} dialled ${store.name(to)}:`));
  opened.links = new Set([...store.links].filter(([, link]) => isDialled(link)).map(([k]) => k));
  return true;
}
