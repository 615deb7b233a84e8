// Draws the explanation over the picture: the numbered steps, and the times at
// which each node had a copy of the write that the explanation is about.
import { Outcome, type Step } from './document';
import { badge, cross, haloed, type Pen } from './paint';
import { isClose, target, xOf, type Picture } from './picture';
import { font } from './theme';
import { action, copyPlace, version } from './words';

function note(g: Pen, s: Picture, text: string, x: number, y: number, ink: string) {
  g.font = font(11);
  if (x + g.measureText(text).width < s.width) haloed(g, text, x, y + 0.5, ink, s.colours.bg);
}

// Clips later drawing so that it leaves a gap for `text`, until `g.restore()`.
function cutOut(g: Pen, s: Picture, text: string, x: number, y: number) {
  g.font = font(11);
  const width = g.measureText(text).width;
  g.save();
  if (x + width >= s.width) return;
  g.beginPath();
  g.rect(0, 0, s.width, s.layout.height);
  g.rect(x - 4, y - 7, width + 8, 14);
  g.clip('evenodd');
}

// Draws a line below a node for the time during which its disk held the write.
// If the write was removed, adds a cross and the reason.
export function drawCopies(g: Pen, s: Picture) {
  const { story, colours: c } = s;
  if (!story?.copies.length || story.subject < 0) return;
  const name = version(s.ops.id[story.subject]);
  const held = `${name} ${copyPlace(s.doc)}`;
  for (const [node, from, to, end] of story.copies) {
    const lane = s.layout.nodes.find((l) => l.node === node);
    if (!lane) continue;
    const y = lane.y + 27;
    if (from < 0) {
      const x = Math.max(s.layout.gutter, xOf(s, s.ops.end[story.subject])) + 4;
      note(g, s, `never ${end ? 'synced' : 'received'} ${name}`, x, y, c.ink2);
      continue;
    }
    const left = Math.max(xOf(s, from), s.layout.gutter - 4) + 10;
    cutOut(g, s, held, left, y);
    g.fillStyle = c.mark;
    for (const role of s.doc.roles) {
      const x0 = Math.max(s.layout.gutter, xOf(s, Math.max(role[1], from)));
      const x1 = Math.min(s.width, xOf(s, Math.min(role[2], to)));
      if (role[0] !== node || x1 <= x0) continue;
      if (role[3] === 'down') for (let x = x0; x < x1; x += 7) g.fillRect(x, y - 1, 4, 2);
      else g.fillRect(x0, y - 1.5, x1 - x0, 3);
    }
    g.restore();
    const x0 = xOf(s, from);
    const x1 = xOf(s, to);
    g.beginPath();
    g.arc(x0, y, 3.5, 0, 7);
    g.fill();
    if (x1 > s.layout.gutter) note(g, s, held, left, y, c.mark);
    if (end && x1 > s.layout.gutter && x1 < s.width - 10) {
      g.strokeStyle = c.mark;
      g.lineWidth = 2;
      cross(g, x1, y, 4);
      note(g, s, end, x1 + 8, y, c.mark);
    }
  }
}

const isOn = (s: Picture, at: number) =>
  [s.selected, s.hovered].some((thing) => thing?.kind === 'step' && thing.at === at);

function rule(g: Pen, s: Picture, x: number, y: number) {
  g.fillStyle = s.colours.mark;
  g.fillRect(Math.round(x), y, 1, s.layout.height - y);
}

interface Label { lane: number; from: number; to: number }

function drawOperationStep(g: Pen, s: Picture, step: Step, at: number, taken: Label[]) {
  const c = s.colours;
  const lane = s.layout.clients.find((l) => l.client === s.lanes.laneOf(step.op!));
  const x0 = xOf(s, s.ops.call[step.op!]);
  const x1 = Math.max(x0 + 3, xOf(s, s.ops.end[step.op!]));
  if (!lane || x1 < s.layout.gutter - 8 || x0 > s.width + 8) return;
  const strong = step.weight !== 'plain';
  const ink = step.weight === 'wrong' ? c.bad : step.weight === 'subject' ? c.mark : c.ink;
  g.fillStyle = c.bg;
  g.fillRect(x0 - 1, lane.y + 18, x1 - x0 + 2, 13);
  g.fillStyle = ink;
  g.fillRect(x0, lane.y + 19, x1 - x0, 11);
  if (isOn(s, at)) rule(g, s, x1 - 1, 18);
  // Put the step number at the start of a long operation, or at the end of a
  // short one.
  const spot = x1 - x0 > 130 ? Math.max(x0, s.layout.gutter) + 8
    : Math.max(s.layout.gutter + 8, Math.min(x1, s.width - 9));
  let text = action(s.doc, s.ops, step.op!);
  if (step.weight === 'wrong') text += `  ✗ ${s.story!.wrong}`;
  if (step.weight === 'subject') text += s.ops.outcome[step.op!] === Outcome.Ok ? '  ✓ acknowledged' : '  not acknowledged';
  g.font = font(12, strong ? 650 : 400);
  let width = g.measureText(text).width;
  let left = spot + 14 + width > s.width - 2 ? spot - 14 - width : spot + 14;
  const clash = taken.some((l) => l.lane === lane.y && left - 4 < l.to && left + width + 4 > l.from);
  if (clash || left < s.layout.gutter) { text = ''; width = 0; left = spot; }
  taken.push({ lane: lane.y, from: Math.min(left, spot - 9), to: Math.max(left + width, spot + 9) });
  g.fillStyle = c.bg;  // covers the labels of other operations
  if (text && isClose(s)) g.fillRect(left - 4, lane.y + 1, width + 8, 15);
  if (text) haloed(g, text, left, lane.y + 8.5, ink, c.bg);
  badge(g, spot, lane.y + 8, at + 1, { fill: ink, ink: c.bg, ring: isOn(s, at) ? c.mark : null });
  s.hits.push({
    x0: Math.min(x0, left, spot - 10), x1: Math.max(x1, left + width, spot + 10),
    y: lane.y, h: lane.h, thing: { kind: 'step', at },
  });
}

function drawRoleStep(g: Pen, s: Picture, step: Step, at: number) {
  const c = s.colours;
  const role = s.doc.roles[step.role!];
  const lane = s.layout.nodes.find((l) => l.node === role[0]);
  const x = xOf(s, step.t);
  if (!lane || x < s.layout.gutter - 9 || x > s.width) return;
  if (isOn(s, at)) rule(g, s, x, 18);
  const wrong = step.weight === 'wrong';
  badge(g, x + 9, lane.y + 10, at + 1, {
    fill: wrong ? c.bad : c['lead-ink'], ink: wrong ? c.bg : c.lead, ring: isOn(s, at) ? c.mark : null,
  });
  s.hits.push({ x0: x - 2, x1: x + 20, y: lane.y, h: 20, thing: { kind: 'step', at } });
}

function drawFaultStep(g: Pen, s: Picture, step: Step, at: number) {
  const c = s.colours;
  const bar = s.layout.faults.find((f) => f.fault === step.fault);
  const fault = s.doc.faults[step.fault!];
  if (!bar) return;
  const x0 = xOf(s, fault.from);
  const x1 = Math.max(x0 + 20, xOf(s, fault.to));
  if (x1 < s.layout.gutter || x0 > s.width) return;
  if (isOn(s, at)) rule(g, s, x0, bar.y);
  badge(g, Math.max(x0, s.layout.gutter - 1) + 9, bar.y + 7.5, at + 1, {
    fill: c['fault-bg'], ink: c.fault, edge: c.fault, ring: isOn(s, at) ? c.mark : null,
  });
  s.hits.push({ x0, x1, y: bar.y, h: 15, thing: { kind: 'step', at } });
}

// Labels must not overlap. So the wrong answer gets its label first, and the
// write that the read should have returned gets its label second.
const precedence = { wrong: 0, subject: 1, plain: 2 };

export function drawSteps(g: Pen, s: Picture) {
  const taken: Label[] = [];
  const steps = (s.story?.steps ?? []).map((step, at) => ({ step, at }))
    .sort((a, b) => precedence[a.step.weight] - precedence[b.step.weight]);
  for (const { step, at } of steps) {
    if (step.op !== undefined) drawOperationStep(g, s, step, at, taken);
    else if (step.fault !== undefined) drawFaultStep(g, s, step, at);
  }
  // Steps of one node may cover each other, so a wrong one is drawn last.
  for (const { step, at } of steps.reverse()) {
    if (step.role !== undefined) drawRoleStep(g, s, step, at);
  }
}

// While the wrong answer is selected, draws an arrow to it from the write that
// it should have returned.
export function drawDuty(g: Pen, s: Picture) {
  const { story, colours: c } = s;
  const on = (story?.steps ?? []).some(
    (step, at) => step.weight === 'wrong' && step.op !== undefined && isOn(s, at));
  if (!story || !on || story.subject < 0) return;
  const read = story.steps.find((step) => step.weight === 'wrong' && step.op !== undefined)!.op!;
  const lane = (op: number) => s.layout.clients.find((l) => l.client === s.lanes.laneOf(op));
  const from = lane(story.subject);
  const to = lane(read);
  if (!from || !to) return;
  const x0 = xOf(s, s.ops.end[story.subject]);
  const x1 = xOf(s, s.ops.call[read]);
  const y0 = from.y + 25;
  const y1 = to.y + 25;
  const low = Math.max(y0, y1) + 14;
  g.strokeStyle = c.mark;
  g.lineWidth = 1.5;
  g.setLineDash([5, 3]);
  g.beginPath();
  g.moveTo(x0, y0);
  g.bezierCurveTo(x0 + (x1 - x0) * 0.3, low, x0 + (x1 - x0) * 0.7, low, x1, y1);
  g.stroke();
  g.setLineDash([]);
  note(g, s, `should return ${version(s.ops.id[story.subject])}`,
    Math.max(s.layout.gutter + 4, (x0 + x1) / 2 - 50), low - 3, c.mark);
}

// Marks the selected operation, such as a search result, unless it was selected
// as a step of the explanation.
export function drawFound(g: Pen, s: Picture) {
  const thing = target(s, s.selected);
  if (s.selected?.kind !== 'op' || thing?.kind !== 'op') return;
  const lane = s.layout.clients.find((l) => l.client === s.lanes.laneOf(thing.at));
  if (!lane) return;
  const x0 = xOf(s, s.ops.call[thing.at]);
  const x1 = Math.max(x0 + 3, xOf(s, s.ops.end[thing.at]));
  const y = lane.tall ? lane.y + 18 : lane.y;
  const h = lane.tall ? 13 : lane.h;
  g.strokeStyle = s.colours.ink;
  g.lineWidth = 1.5;
  g.strokeRect(x0 - 2.5, y, x1 - x0 + 5, h);
  g.fillStyle = s.colours.ink;
  g.beginPath();
  g.moveTo((x0 + x1) / 2 - 5, y + h + 7);
  g.lineTo((x0 + x1) / 2 + 5, y + h + 7);
  g.lineTo((x0 + x1) / 2, y + h + 1);
  g.fill();
}
