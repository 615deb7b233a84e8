// The dialog that opens a scenario: from the repository, by topic or by name,
// or from a local file.
import { useEffect, useState } from 'preact/hooks';
import { type FileRun, titleOf } from './file.tsx';

// The topics of `wringer scenario list` (reports/render/gallery.cc), by tags.
const kTopics: [string, RegExp][] = [
  ['Lost writes', /durability|failover|semi-sync/], ['Stale reads', /reads|staleness|visibility/],
  ['Two leaders', /split-brain|config|detector/], ['Clocks', /clocks|lease/], ['Disks', /"(disk|wal|storage|lsm)"/],
  ['Leaderless replication', /quorum|hints|deletes|abd/], ['Membership changes', /membership|scale|swim/],
  ['Sharding', /shards/], ['Transactions', /transactions/], ['Planted bugs', /mutant/],
];

interface Example { name: string; title: string; tags: string }

async function examples(): Promise<Example[]> {
  const { kExamples } = await import('./examples.ts');
  return [...kExamples].map(([name, text]) => ({ name, title: titleOf(text), tags: text.match(/^tags\s*=\s*\[([^\]]*)/m)?.[1] ?? '' }));
}

export function Open({ open, close }: { open: (file: FileRun) => void; close: () => void }) {
  const [files, setFiles] = useState<Example[]>([]);
  const [word, setWord] = useState('');
  const [topic, setTopic] = useState(-1);
  useEffect(() => { examples().then(setFiles); }, []);
  const seen = files.filter(({ name, title, tags }) => `${name} ${title} ${tags}`.toLowerCase().includes(word.toLowerCase())
    && (topic < 0 || kTopics[topic][1].test(tags)));
  return (
    <dialog class="open" ref={(dialog) => { if (dialog && !dialog.open) dialog.showModal(); }} onClose={close}>
      <h2>Open a scenario</h2>
      <label class="wide">From your computer <input type="file" accept=".toml" onChange={async (e) => {
        const [file] = e.currentTarget.files ?? [];
        if (file) open({ name: file.name, settings: [], text: await file.text() });
      }} /></label>
      <label class="wide">From the repository <input type="search" placeholder="shard, clock, disk …" value={word}
        onInput={(e) => setWord(e.currentTarget.value)} /></label>
      <p class="topics" role="group" aria-label="Topics">
        {kTopics.map(([name], i) => (
          <button key={name} type="button" aria-pressed={i === topic} onClick={() => setTopic(i === topic ? -1 : i)}>{name}</button>
        ))}
      </p>
      <ul>
        {seen.map(({ name, title }) => (
          <li key={name}><button type="button" onClick={() => open({ name, settings: [] })}>{title}</button> <span class="quiet">{name}</span></li>
        ))}
      </ul>
      <form method="dialog"><button>Close</button></form>
    </dialog>
  );
}
