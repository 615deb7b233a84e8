// The search: "k2 v197 failed" finds the operations that match every word. An
// operation matches the words of its label, and those of the steps about it.
import { Kind, Outcome, type Document, type Operations } from './document';
import { action } from './words';

type Test = (row: number) => boolean;
const slow = 50_000;

const wordsOf = (text: string) => text.toLowerCase().split(/[\s,:;()=→]+|\.\.<?|\.(?:\s|$)/).filter(Boolean);

// What a word means besides its text. Null for a word that is only text.
function meaningOf(word: string, doc: Document, ops: Operations): Test | null {
  const number = Number(word.slice(1));
  const plain = (i: number) => !ops.texts.has(i);
  if (/^v\d+$/.test(word)) {
    return (i) => plain(i) && ((ops.kind[i] > 0 && !ops.refused[i] && ops.id[i] === number) || ops.seen[i] === number);
  }
  if (/^c\d+$/.test(word)) return (i) => ops.client[i] === number;
  const node = doc.nodes.indexOf(word);
  if (node >= 0) return (i) => ops.node[i] === node + 1;
  if (word === 'read') return (i) => plain(i) && ops.kind[i] === Kind.Get;
  if (word === 'write') return (i) => plain(i) && ops.kind[i] !== Kind.Get;
  if (word === 'failed') return (i) => ops.outcome[i] === Outcome.Failed;
  if (word === 'unknown') return (i) => ops.outcome[i] === Outcome.Unknown;
  if (word === 'slow') return (i) => ops.end[i] - ops.call[i] > slow;
  return null;
}

// The words that the explanations use for an operation, by row.
function toldWords(doc: Document): Map<number, string[]> {
  const told = new Map<number, string[]>();
  for (const story of doc.stories) {
    for (const step of story.steps) {
      if (step.op === undefined) continue;
      const text = step.weight === 'wrong' ? `${step.text} ${story.wrong}` : step.text;
      told.set(step.op, [...told.get(step.op) ?? [], ...wordsOf(text)]);
    }
  }
  return told;
}

export interface Found { mask: Uint8Array; rows: number[] }

export function find(query: string, doc: Document, ops: Operations): Found | null {
  const words = wordsOf(query.replace(/client\s*(\d+)/gi, 'c$1'));
  if (!words.length) return null;
  const told = toldWords(doc);
  const label = (i: number) => (ops.texts.get(i)?.join(' ') ?? action(doc, ops, i)).toLowerCase();
  const tests = words.map((word): Test => {
    const means = meaningOf(word, doc, ops);
    if (means) return (i) => means(i) || (ops.texts.has(i) && wordsOf(label(i)).includes(word));
    return (i) => {
      const text = label(i);
      return (text.includes(word) && wordsOf(text).includes(word)) || !!told.get(i)?.includes(word);
    };
  });
  const mask = new Uint8Array(ops.count);
  const rows: number[] = [];
  for (let i = 0; i < ops.count; i++) {
    if (!tests.every((test) => test(i))) continue;
    mask[i] = 1;
    rows.push(i);
  }
  return { mask, rows };
}
