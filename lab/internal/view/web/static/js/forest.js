// The tree layout: the root at the top, and each peer in the row beneath the neighbor that leads to the root.

/** forest finds the trees among some peers. Peers that have no link to another of them are loose. Where eager links
 * form circles, as under flooding, a peer keeps the parent that it had before. */
export function forest(store, peers, before) {
  const members = new Set(peers.filter((n) => store.peers.get(n).alive));
  const neighbors = new Map(peers.map((n) => [n, []]));
  for (const l of store.links.values()) {
    if (!members.has(l.from) || !members.has(l.to)) continue;
    neighbors.get(l.from).push({ peer: l.to, eager: l.eager });
    neighbors.get(l.to).push({ peer: l.from, eager: l.eager });
  }
  for (const list of neighbors.values()) list.sort((a, b) => a.peer - b.peer);
  const isRoot = (n) => store.peers.get(n).root;
  const linked = peers.filter((n) => neighbors.get(n).length > 0);
  const parents = new Map(); // 0 for the top of a tree
  for (const top of [...linked.filter(isRoot), ...linked]) {
    if (!parents.has(top)) grow(top, neighbors, before, parents);
  }
  return { parents, loose: peers.filter((n) => !parents.has(n)) };
}

/** grow goes breadth first over eager links. It takes a lazy link only to a peer that no eager link reaches. */
function grow(top, neighbors, before, parents) {
  const kept = [[top, 0]];
  const eager = [];
  const lazy = [];
  while (kept.length + eager.length + lazy.length) {
    const [n, parent] = kept.shift() ?? eager.shift() ?? lazy.shift();
    if (parents.has(n)) continue;
    parents.set(n, parent);
    for (const next of neighbors.get(n)) {
      const queue = !next.eager ? lazy : before.get(next.peer) === n ? kept : eager;
      queue.push([next.peer, n]);
    }
  }
}

/** forestOfMessage has each peer hang from its sender, if the message reached all of them and left the mesh's branches. */
export function forestOfMessage(mesh, senders, peers) {
  const isBranch = ([peer, sender]) => !sender || mesh.parents.get(peer) === sender || mesh.parents.get(sender) === peer;
  const complete = [...mesh.parents.keys()].every((n) => senders.has(n)) && [...senders.keys()].every((n) => peers.includes(n));
  if (!complete || [...senders].every(isBranch)) return mesh;
  return { parents: senders, loose: peers.filter((n) => !senders.has(n)) };
}

const leastGap = 2.5; // radii between the centres of two dots
const mostGap = 7; // radii between two leaves or rows: a small tree does not fill a large picture

/** treePlaces are the places of a forest's peers in a cell. A row that is too long is staggered over several lines. */
export function treePlaces({ parents, loose }, cell, radius) {
  const pad = radius * 1.5 + 6;
  const left = cell.x + pad;
  const width = Math.max(1, cell.w - 2 * pad);
  const { rows, leaves } = tidy(parents);
  const leafGap = Math.min(width / Math.max(1, leaves - 1), radius * mostGap);
  for (const row of rows) for (const dot of row) dot.x = left + width / 2 + (dot.x - (leaves - 1) / 2) * leafGap;
  if (loose.length) rows.push(loose.map((peer) => ({ peer, x: left + width / 2 })));

  const lineGap = radius * leastGap * 0.9;
  const lines = rows.map((row) => Math.ceil(((row.length - 1) * radius * leastGap) / width) || 1);
  const staggered = lines.reduce((sum, n) => sum + (n - 1) * lineGap, 0);
  const height = Math.max(1, cell.h - 2 * pad);
  const rowGap = Math.min(Math.max(0, height - staggered) / Math.max(1, rows.length - 1), radius * mostGap);
  let y = cell.y + (cell.h - staggered - rowGap * (rows.length - 1)) / 2;
  const at = new Map();
  rows.forEach((row, i) => {
    spread(row, left, width, Math.min(radius * 2.9, width / Math.max(1, row.length - 1)));
    row.forEach((dot, k) => at.set(dot.peer, { x: dot.x, y: y + (k % lines[i]) * lineGap }));
    y += (lines[i] - 1) * lineGap + rowGap;
  });
  return { at, fits: rows.length < 2 ? staggered <= height : rowGap >= radius * leastGap };
}

/** tidy numbers the leaves from left to right, and centres each parent above its children. */
function tidy(parents) {
  const children = new Map();
  for (const [peer, parent] of parents) children.set(parent, [...(children.get(parent) ?? []), peer].sort((a, b) => a - b));
  const rows = [];
  let leaves = 0;
  const place = (peer, depth) => {
    const below = (children.get(peer) ?? []).map((child) => place(child, depth + 1));
    const x = below.length ? (below[0] + below.at(-1)) / 2 : leaves++;
    rows[depth] ??= [];
    rows[depth].push({ peer, x });
    return x;
  };
  for (const top of children.get(0) ?? []) place(top, 0);
  return { rows, leaves };
}

/** spread moves the dots of a row until they are a gap apart. It is the mean of pushing them right and pushing them left. */
function spread(row, left, width, gap) {
  const last = row.length - 1;
  const wanted = row.map((dot, i) => Math.min(Math.max(dot.x, left + i * gap), left + width - (last - i) * gap));
  const pushedRight = [...wanted];
  const pushedLeft = [...wanted];
  for (let i = 1; i <= last; i++) pushedRight[i] = Math.max(pushedRight[i], pushedRight[i - 1] + gap);
  for (let i = last - 1; i >= 0; i--) pushedLeft[i] = Math.min(pushedLeft[i], pushedLeft[i + 1] - gap);
  row.forEach((dot, i) => (dot.x = (pushedRight[i] + pushedLeft[i]) / 2));
}
