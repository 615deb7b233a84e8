// Drawing functions that several parts of the picture use.
import { font } from './theme';

export type Pen = CanvasRenderingContext2D;

// Gives the canvas the resolution of the screen, and clears it.
export function begin(canvas: HTMLCanvasElement, height: number): Pen {
  const ratio = window.devicePixelRatio || 1;
  const width = canvas.clientWidth;
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
    canvas.style.height = `${height}px`;
  }
  const g = canvas.getContext('2d')!;
  g.setTransform(ratio, 0, 0, ratio, 0, 0);
  g.clearRect(0, 0, width, height);
  g.textBaseline = 'middle';
  g.textAlign = 'left';
  return g;
}

export type Slope = 'rising' | 'falling' | 'crossed';

// Fills with diagonal strokes, which can be seen without colour.
export function hatch(g: Pen, x: number, y: number, w: number, h: number, gap: number, slope: Slope) {
  // Clips to the canvas, because the bar of a fault can be a thousand times
  // wider than the canvas.
  const left = Math.max(x, -h);
  const right = Math.min(x + w, g.canvas.clientWidth + h);
  if (right <= left) return;
  g.save();
  g.beginPath();
  g.rect(left, y, right - left, h);
  g.clip();
  g.beginPath();
  for (let at = Math.floor((left - h) / gap) * gap; at < right + h; at += gap) {
    if (slope !== 'falling') { g.moveTo(at, y + h); g.lineTo(at + h, y); }
    if (slope !== 'rising') { g.moveTo(at, y); g.lineTo(at + h, y + h); }
  }
  g.stroke();
  g.restore();
}

// Shortens the text to `width`. Returns '' if at most three letters would
// remain.
export function fitted(g: Pen, text: string, width: number): string {
  if (g.measureText(text).width <= width) return text;
  let low = 0;
  let high = text.length;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (g.measureText(`${text.slice(0, middle)}…`).width <= width) low = middle; else high = middle - 1;
  }
  return low > 3 ? `${text.slice(0, low)}…` : '';
}

// Draws text with an outline, so that it can be read on any background.
export function haloed(g: Pen, text: string, x: number, y: number, ink: string, halo: string) {
  g.lineJoin = 'round';
  g.strokeStyle = halo;
  g.lineWidth = 4;
  g.strokeText(text, x, y);
  g.fillStyle = ink;
  g.fillText(text, x, y);
}

export function cross(g: Pen, x: number, y: number, r: number) {
  g.beginPath();
  g.moveTo(x - r, y - r); g.lineTo(x + r, y + r);
  g.moveTo(x + r, y - r); g.lineTo(x - r, y + r);
  g.stroke();
}

interface Badge { fill: string; ink: string; ring: string | null; edge?: string }

// Draws the number of a step in a square for a fault, otherwise in a circle.
export function badge(g: Pen, x: number, y: number, number: number, look: Badge) {
  const square = look.edge !== undefined;
  const shape = (r: number) => {
    g.beginPath();
    if (square) g.rect(x - r, y - r, 2 * r, 2 * r); else g.arc(x, y, r, 0, 7);
  };
  if (look.ring) { g.strokeStyle = look.ring; g.lineWidth = 2; shape(10); g.stroke(); }
  g.fillStyle = look.fill;
  shape(7.5);
  g.fill();
  if (square) { g.strokeStyle = look.edge!; g.lineWidth = 1; shape(7); g.stroke(); }
  g.fillStyle = look.ink;
  g.font = font(10.5, 650);
  g.textAlign = 'center';
  g.fillText(String(number), x, y + 0.5);
  g.textAlign = 'left';
}
