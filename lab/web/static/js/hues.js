// Each peer has one color, in the picture, in the lists and in its hops. hues.css defines them.

// A ring has at most this many peers, so no two of them look alike.
const hues = 12;

/**
 * hueOf is the class that gives an element a peer's color. It is empty for an unknown peer.
 * @param {number} peer
 */
export const hueOf = (peer) => (peer > 0 ? "hue-" + ((peer - 1) % hues) : "");
