// Draws along the way between two dots: the line, its arrowhead, a cross or a label.

import { along } from "./curve.js";

const samples = Array.from({ length: 31 }, (_, i) => i / 30); // shares of a line

/** trace strokes a shape, or a part of it from its start. */
export function trace(g, s, part = 1) {
  g.beginPath();
  g.moveTo(s.a.x, s.a.y);
  if (part >= 1) {
    g.quadraticCurveTo(s.mid.x, s.mid.y, s.b.x, s.b.y);
  } else {
    for (let i = 1; i <= 12; i++) {
      const p = along(s, (i / 12) * part);
      g.lineTo(p.x, p.y);
    }
  }
  g.stroke();
}

export const reverse = (s) => ({ ...s, a: s.b, b: s.a });

/** oneWayHead draws an arrowhead if a link carries messages in only one direction. */
export function oneWayHead(g, s, push, size) {
  if (push[0] !== push[1]) head(g, push[0] ? s : reverse(s), size);
}

/** head draws an arrowhead at a shape's end. */
export function head(g, s, size) {
  const a = Math.atan2(s.b.y - s.mid.y, s.b.x - s.mid.x);
  const wing = 0.42;
  g.beginPath();
  g.moveTo(s.b.x, s.b.y);
  g.lineTo(s.b.x - size * Math.cos(a - wing), s.b.y - size * Math.sin(a - wing));
  g.lineTo(s.b.x - size * Math.cos(a + wing), s.b.y - size * Math.sin(a + wing));
  g.closePath();
  g.fill();
}

/** cross marks a shape's middle as broken. */
export function cross(g, s, color, weight) {
  const p = along(s, 0.5);
  const r = 4 * Math.max(1, weight);
  g.strokeStyle = color;
  g.lineWidth = 2 * Math.max(1, weight);
  g.lineCap = "round";
  g.beginPath();
  g.moveTo(p.x - r, p.y - r);
  g.lineTo(p.x + r, p.y + r);
  g.moveTo(p.x + r, p.y - r);
  g.lineTo(p.x - r, p.y + r);
  g.stroke();
}

/**
 * drawLabels writes each label, {shape, text, color}, on a free place of its line. It leaves out
 * those that have no room. Obstacles are points to keep clear of.
 */
export function drawLabels(g, labels, obstacles, { size, font, ink }) {
  const taken = [...obstacles];
  const height = size * 1.6;
  g.font = `600 ${size}px ${font}`;
  g.textAlign = "center";
  g.textBaseline = "middle";
  for (const { shape, text, color } of labels) {
    const width = g.measureText(text).width + size;
    const [dx, dy] = [Math.abs(shape.b.x - shape.a.x), Math.abs(shape.b.y - shape.a.y)];
    if (dx < 1.8 * width && dy < 3 * height) continue;
    const isFree = (p) => taken.every((q) => Math.abs(p.x - q.x) > width || Math.abs(p.y - q.y) > 2 * size);
    // On a crossing, a label could belong to either line.
    const others = labels.filter((l) => l.shape !== shape).flatMap((l) => samples.map((t) => along(l.shape, t)));
    const isAlone = (p) => others.every((q) => Math.abs(p.x - q.x) > width / 2 + 4 || Math.abs(p.y - q.y) > height / 2 + 4);
    const places = [0.5, 0.36, 0.64, 0.25, 0.75].map((t) => along(shape, t)).filter(isFree);
    const at = places.find(isAlone) ?? places[0];
    if (!at) continue;
    taken.push(at);
    g.fillStyle = color;
    g.beginPath();
    g.roundRect(at.x - width / 2, at.y - height / 2, width, height, height / 2);
    g.fill();
    g.fillStyle = ink;
    g.fillText(text, at.x, at.y + 0.5);
  }
}
