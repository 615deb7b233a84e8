// The scenarios of the repository. A separate module, so that it loads on
// demand.
/// <reference types="vite/client" />
const found = import.meta.glob<string>('../../../../scenarios/{gallery,mutants,smoke}/*.toml',
  { query: '?raw', import: 'default', eager: true });

// By name, such as "gallery/torn-wal.toml".
export const kExamples = new Map(Object.entries(found)
  .map(([path, text]) => [path.slice(path.indexOf('scenarios/') + 'scenarios/'.length), text]));
