// The search: "k2 v197 failed" finds the operations that match every word.
import { Outcome, type Document, type Operations } from './document';

type Test = (row: number) => boolean;
const kinds = ['get', 'put', 'delete', 'cas'];
const slow = 50_000;

function testOf(word: string, doc: Document, ops: Operations): Test {
  const number = Number(word.slice(1));
  // A scan or a transaction matches the words of its label and its details.
  const orInText = (test: Test): Test => (i) =>
    ops.texts.get(i)?.join(' ').toLowerCase().split(/[ ,:]+|\.\.<?/).includes(word) ?? test(i);
  if (/^v\d+$/.test(word)) {
    return orInText((i) => (ops.kind[i] > 0 && !ops.refused[i] && ops.id[i] === number) || ops.seen[i] === number);
  }
  if (/^c\d+$/.test(word)) return (i) => ops.client[i] === number;
  const node = doc.nodes.indexOf(word);
  if (node >= 0) return (i) => ops.node[i] === node + 1;
  const kind = kinds.indexOf(word);
  if (kind >= 0) return orInText((i) => ops.kind[i] === kind);
  if (word === 'failed') return (i) => ops.outcome[i] === Outcome.Failed;
  if (word === 'unknown') return (i) => ops.outcome[i] === Outcome.Unknown;
  if (word === 'slow') return (i) => ops.end[i] - ops.call[i] > slow;
  const key = doc.keys.findIndex((name) => name.toLowerCase() === word);
  return orInText((i) => ops.key[i] === key);
}

export interface Found { mask: Uint8Array; rows: number[] }

export function find(query: string, doc: Document, ops: Operations): Found | null {
  const words = query.trim().toLowerCase().replace(/client\s*(\d+)/g, 'c$1').split(/\s+/);
  if (!words[0]) return null;
  const tests = words.map((word) => testOf(word, doc, ops));
  const mask = new Uint8Array(ops.count);
  const rows: number[] = [];
  for (let i = 0; i < ops.count; i++) {
    if (!tests.every((test) => test(i))) continue;
    mask[i] = 1;
    rows.push(i);
  }
  return { mask, rows };
}
