// Draws the lines of the nodes' logs as marks in the timeline.
import { logMarksHeight } from './log_lines';
import type { Pen } from './paint';
import { xOf, type Picture } from './picture';

// Draws a tick below the node's lane for each line. Problems are drawn last, so that they stay visible.
export function drawLogMarks(g: Pen, s: Picture) {
  const lanes = new Map(s.layout.nodes.map((lane) => [lane.node, lane]));
  for (const problems of [false, true]) {
    g.fillStyle = problems ? s.colours.bad : s.colours.ink2;
    s.log.forEach((line, at) => {
      const lane = lanes.get(line.node);
      if (!lane || !line.output || !line.found || line.problem !== problems || line.t < s.from || line.t > s.to) return;
      const x = xOf(s, line.t);
      const y = lane.y + lane.h - logMarksHeight - 3;
      g.fillRect(x - 0.5, y, problems ? 2 : 1, logMarksHeight);
      s.hits.push({ x0: x, x1: x, y, h: logMarksHeight, thing: { kind: 'log', at } });
    });
  }
}
