// Where a peer's tags stand: its star, value, copies and name. They take the side on which they hide the least.

import { along } from "./curve.js";

const sides = Array.from({ length: 16 }, (_, i) => ({ x: Math.cos((i * Math.PI) / 8), y: Math.sin((i * Math.PI) / 8) }));
const gap = 3; // pixels between a dot and its tags

// What it costs to cover something.
const edgeCost = 1000;
const headCost = 100;
const dotCost = 60;
const lineCost = 1;

/**
 * placeTags returns the box of each peer's tags in the picture: {left, top, width, height}. Sizes has their widths and
 * heights by peer. Ways are the lines: {from, to, shape, heads}.
 */
export function placeTags(sizes, layout, ways) {
  const obstacles = new Map([...sizes.keys()].map((n) => [n, []]));
  for (const { from, to, shape, heads } of ways) {
    const length = Math.hypot(shape.b.x - shape.a.x, shape.b.y - shape.a.y) || 1;
    for (const pixels of [0, 6, 12, 24, 40]) {
      const t = Math.min(1, pixels / length);
      const cost = heads && pixels <= 12 ? headCost : lineCost;
      obstacles.get(from)?.push({ ...along(shape, t), radius: 4, cost });
      obstacles.get(to)?.push({ ...along(shape, 1 - t), radius: 4, cost });
    }
  }
  const boxes = new Map();
  for (const [n, size] of sizes) {
    const place = layout.places.get(n);
    const reach = 2 * layout.radius + size.width + size.height;
    const isNear = (p) => p !== place && Math.hypot(p.x - place.x, p.y - place.y) < reach;
    const dots = [...layout.places.values()].filter(isNear).map((p) => ({ x: p.x, y: p.y, radius: layout.radius, cost: dotCost }));
    const near = [...obstacles.get(n), ...dots];
    const middle = { x: layout.width / 2 - place.x, y: layout.top + layout.height / 2 - place.y };
    const options = sides.map((side) => {
      const box = boxAt(place, side, size, layout.radius + gap);
      const covered = near.reduce((sum, o) => sum + (distance(box, o) < o.radius ? o.cost : 0), 0);
      const onTags = [...boxes.values()].filter((other) => overlap(box, other)).length * dotCost;
      const inward = (side.x * middle.x + side.y * middle.y) / (Math.hypot(middle.x, middle.y) || 1); // decides among free sides
      return { box, cost: covered + onTags + (isInside(box, layout) ? 0 : edgeCost) + 0.4 * inward };
    });
    boxes.set(n, options.reduce((a, b) => (b.cost < a.cost ? b : a)).box);
  }
  return boxes;
}

/** boxAt is a box that touches a circle around a place, on one side. */
function boxAt(place, side, { width, height }, radius) {
  const away = (x) => Math.max(-1, Math.min(1, 2.7 * x)); // off the axes it touches with a corner
  return {
    left: place.x + side.x * radius + ((away(side.x) - 1) * width) / 2,
    top: place.y + side.y * radius + ((away(side.y) - 1) * height) / 2,
    width,
    height,
  };
}

const distance = (box, p) => Math.hypot(Math.max(box.left - p.x, 0, p.x - box.left - box.width), Math.max(box.top - p.y, 0, p.y - box.top - box.height));

const overlap = (a, b) => a.left < b.left + b.width && b.left < a.left + a.width && a.top < b.top + b.height && b.top < a.top + a.height;

const isInside = (box, { width, height, top }) => box.left >= 0 && box.left + box.width <= width && box.top >= top && box.top + box.height <= top + height;
