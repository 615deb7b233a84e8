// The log of the nodes. Its table is plain HTML (reports/render/logs), and the
// rows are also the data of the marks in the timeline.
import type { Document } from './document';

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
