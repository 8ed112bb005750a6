// The words for the outcomes and reasons that peers report in their spans. A value without an entry is shown as it is.

import { plain } from "./text.js";

const outcomes = new Map([
  ["saturated", "no peer left to dial"],
  ["linked", "new link"],
  ["alone", "no neighbor left"],
  ["relinked", "linked later"],
  ["heard", "not linked"],
  ["probed", "not linked"],
  ["verified", "can be dialled"],
]);

const reasons = new Map([
  ["new-peer", ""], // the usual reason of a discovery
  ["other-root", "it has another root"],
  ["probed", "only a check"],
  ["full", "no free slot"],
  ["duplicate", "linked already"],
  ["siphoner", "no slot for a guest"],
  ["refused", "connection refused"],
  ["unreachable", "no answer"],
  ["eof", "connection closed"],
  ["reset", "connection reset"],
  ["graft", "grafted"],
]);

// How a peer learned another's address, if not simply by an announcement or a referral.
const sources = new Map([
  ["shuffle", "in a neighbor's list"],
  ["join", "by --join"],
  ["passive", "(a former neighbor)"],
  ["hello", "(it dialled earlier)"],
  ["root", "(the root)"],
  ["key", "(for a new key)"],
]);

// The kinds of events. A peer also reports "healed" when it has found no peer to dial.
const kinds = new Map([
  ["healed", "relinking"],
  ["rooted", "new root"],
  ["link-up", "new link"],
  ["link-down", "lost link"],
  ["out-of-reach", "no answer"],
]);

export const saidOfKind = (kind) => kinds.get(kind) ?? plain(kind);

export const saidOfOutcome = (outcome) => outcomes.get(outcome) ?? plain(outcome);

export const saidOfReason = (reason) => reasons.get(reason) ?? plain(reason);

export const saidOfSource = (by) => sources.get(by) ?? "by " + plain(by);
