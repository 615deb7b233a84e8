// The log of the nodes: marks in their lanes of the timeline, and search and
// filters for its table. The table is plain HTML (reports/render/logs), and its
// rows are also the data of the marks.
import type { Document } from './document';
import type { Pen } from './paint';
import { xOf, type Picture } from './picture';
import type { Stage } from './stage';
import { count } from './words';

export interface LogLine {
  t: number; text: string; row: HTMLElement;
  node: number;  // -1: a client, a fault or a step
  output: boolean;  // a program printed it
  problem: boolean;
  found: boolean;  // it passes the search and the filters
}

export const logMarksHeight = 7;

export function readLogLines(doc: Document): LogLine[] {
  return [...document.querySelectorAll<HTMLElement>('#log pre > span')].map((row) => ({
    t: Number(row.dataset.t), text: row.lastChild!.textContent!.trimEnd(), row,
    node: doc.nodes.indexOf(row.querySelector('b')!.textContent!),
    output: row.classList.contains('out'), problem: row.classList.contains('problem'), found: true,
  }));
}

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

// Adds the search box and the filters, and connects the rows with the timeline.
export function tieLog(stage: Stage) {
  const { log } = stage.picture;
  const table = document.querySelector<HTMLElement>('#log pre');
  if (!table) return;
  const bar = document.createElement('p');
  const search = Object.assign(document.createElement('input'), { type: 'search', placeholder: 'Search the logs' });
  search.setAttribute('aria-label', search.placeholder);
  bar.append(search, ' ');
  const filter = (name: string) => {
    const label = document.createElement('label');
    const box = Object.assign(document.createElement('input'), { type: 'checkbox' });
    label.append(box, ` ${name}`);
    bar.append(label, ' ');
    return box;
  };
  const problems = filter('only warnings and errors');
  const fresh = table.querySelector('.new') ? filter('only lines that are new since the first fault') : null;
  const inView = filter('only the visible time range');
  const status = document.createElement('span');
  status.setAttribute('role', 'status');
  bar.append(status);
  table.before(bar);

  const update = () => {
    const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
    const { from, to } = stage.picture;
    let found = 0;
    for (const line of log) {
      const text = line.text.toLowerCase();
      // Faults and steps stay, because they show where in the run a line is.
      const landmark = line.row.matches('.fault, .step');
      line.found = landmark || (words.every((word) => text.includes(word)) &&
        (!problems.checked || line.problem) && (!fresh?.checked || line.row.classList.contains('new')));
      line.row.hidden = !line.found || (inView.checked && (line.t < from || line.t > to));
      if (!landmark && !line.row.hidden) found++;
    }
    const filtered = words.length || problems.checked || fresh?.checked || inView.checked;
    status.textContent = filtered ? `${count(found)} found` : '';
  };
  bar.addEventListener('input', () => { update(); stage.changed(); });

  table.addEventListener('click', (event) => {
    const at = log.findIndex((line) => line.row.contains(event.target as Node));
    if (at >= 0 && getSelection()?.isCollapsed) stage.select({ kind: 'log', at });
  });
  let current: HTMLElement | null = null;
  stage.listen(() => {
    if (inView.checked) update();
    const { selected } = stage.picture;
    const row = selected?.kind === 'log' ? log[selected.at].row : null;
    if (row === current) return;
    current?.removeAttribute('aria-current');
    current = row;
    if (!row) return;
    row.setAttribute('aria-current', 'true');
    // Scroll only the table, so that the timeline stays under the pointer.
    const above = row.getBoundingClientRect().top - table.getBoundingClientRect().top;
    if (above < 0 || above > table.clientHeight - row.offsetHeight) table.scrollTop += above - table.clientHeight / 2;
  });
}
