// How the page writes times, numbers and lists.
export const seconds = (ms: number, digits = 3) => `${(ms / 1000).toFixed(digits)} s`;
export const short = (ms: number) => ms < 1 ? `${Math.round(ms * 1000)} µs` : ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
export const count = (n: number, one: string, many = `${one}s`) => `${n < 1000 ? n : n.toLocaleString('en')} ${n === 1 ? one : many}`;
export const list = (words: string[]) =>
  words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
