// Draws messages as arrows between lanes (the rows of the timeline), unless too
// many are in view.
import { firstClient } from './document';
import { firstAtLeast } from './lanes';
import { cross, type Pen } from './paint';
import { target, xOf, type Picture } from './picture';

export const messagesDrawnMost = 400;
// In µs. Only a message that a fault delays takes longer than this. Such a
// message is drawn only if its send time is in or near the view.
const longestTrip = 20_000;

// Returns the messages in the visible time range. If messages are switched off,
// returns only those during the selected operation.
export function messagesInView(s: Picture): number[] {
  const { sent, latency, count } = s.messages;
  let { from, to } = s;
  if (!s.showMessages) {
    const thing = target(s, s.selected);
    if (thing?.kind !== 'op') return [];
    from = Math.max(from, s.ops.call[thing.at]);
    to = Math.min(to, s.ops.end[thing.at]);
  }
  const out: number[] = [];
  for (let i = firstAtLeast(sent, from - longestTrip); i < count && sent[i] <= to; i++) {
    if (sent[i] + latency[i] >= from) out.push(i);
  }
  return out;
}

function heightOf(s: Picture, party: number): number | null {
  if (party > firstClient) {
    const lane = s.layout.clients.find((l) => l.client === party - firstClient);
    return lane ? lane.y + (lane.tall ? 24 : lane.h / 2) : null;
  }
  const lane = s.layout.nodes.find((l) => l.node === party - 1);
  return lane ? lane.y + 10 : null;
}

export function drawMessages(g: Pen, s: Picture) {
  const shown = messagesInView(s);
  if (shown.length > messagesDrawnMost) return;
  const { sent, latency, from, to } = s.messages;
  for (const i of shown) {
    const y0 = heightOf(s, from[i]);
    const y1 = heightOf(s, to[i]);
    if (y0 === null || y1 === null || y0 === y1) continue;
    const lost = latency[i] === 0;
    const x0 = xOf(s, sent[i]);
    const full = xOf(s, sent[i] + (lost ? 150 : latency[i]));
    g.globalAlpha = 0.8;
    if (full - x0 > (s.width - s.layout.gutter) * 0.6) {
      // A fault delayed this message for long, so draw only a short stub at the
      // sender.
      const down = Math.sign(y1 - y0);
      g.strokeStyle = g.fillStyle = s.colours.fault;
      g.lineWidth = 1.25;
      g.beginPath();
      g.moveTo(x0, y0 + 8 * down); g.lineTo(x0 + 5, y0 + 18 * down);
      g.stroke();
      g.fillRect(x0 + 2, y0 + 18 * down - 2, 6, 4);
      continue;
    }
    const x1 = lost ? x0 + (full - x0) * 0.84 : full;
    const end = lost ? y0 + (y1 - y0) * 0.84 : y1;
    g.strokeStyle = g.fillStyle = lost ? s.colours.bad : s.colours.ink2;
    g.lineWidth = 1;
    g.beginPath();
    g.moveTo(x0, y0); g.lineTo(x1, end);
    g.stroke();
    if (lost) {
      g.lineWidth = 1.5;
      cross(g, x1, end, 3);
    } else {
      const angle = Math.atan2(end - y0, x1 - x0);
      g.beginPath();
      g.moveTo(x1, end);
      for (const turn of [-0.35, 0.35]) {
        g.lineTo(x1 - 6 * Math.cos(angle + turn), end - 6 * Math.sin(angle + turn));
      }
      g.fill();
    }
  }
  g.globalAlpha = 1;
}
