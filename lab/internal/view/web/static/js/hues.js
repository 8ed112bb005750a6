// Each peer has one color, in the picture, in the lists and in its hops. hues.css defines them.

// As many as a ring has peers. More colors could not be told apart.
const hues = 12;

/**
 * hueOf is the class that gives an element a peer's color. It is empty for an unknown peer.
 * @param {number} peer
 */
export const hueOf = (peer) => (peer > 0 ? "hue-" + ((peer - 1) % hues) : "");
