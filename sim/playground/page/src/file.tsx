// Runs any scenario file. The user can play back its important moments and add
// faults, as with the built-in cluster of the page.
import { useEffect, useRef, useState } from 'preact/hooks';
import { Copy } from './below.tsx';
import { faultOf, wordOf } from './design.ts';
import type { Fault } from './faults.ts';
import { Live, type Shown, read, settingOf } from './live.tsx';
import type { Runs } from './runs.ts';

export interface FileRun {
  name: string;
  settings: string[];  // KEY=VALUE, as for --set
  text?: string;       // only set if the file is not in the repository
  seed?: string;       // default: the seed in the file
  faults?: Fault[];    // added by the user to those in the file
  report?: boolean;    // the report is open
}

// What the verdict on a run says, in short.
export interface Judged {
  lost: number;
  confirmed: number;
  stuck: boolean;
  violation: string;  // '': none
}

interface Verdict {
  violations: [string, string, boolean][];
  checks: [string, string, string, number, number][];
}

export function judgedOf({ violations, checks }: Verdict): Judged {
  const writes = checks.find(([id]) => id === 'lost-acks');
  return {
    lost: writes?.[3] ?? 0, confirmed: writes?.[4] ?? 0,
    stuck: violations.some(([id]) => id.startsWith('liveness/')), violation: violations[0]?.[1] ?? '',
  };
}

// The URL holds only the name of a file from the repository, but the compressed
// text of any other file.
const base64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
async function through(bytes: BlobPart, stream: GenericTransformStream) {
  return new Uint8Array(await new Response(new Blob([bytes]).stream().pipeThrough(stream)).arrayBuffer());
}
export async function addressOfFile({ name, settings, text, seed, faults = [] }: FileRun): Promise<string> {
  const words = [`file:${encodeURIComponent(name)}`, ...settings.map((setting) => `set:${encodeURIComponent(setting)}`), ...faults.map(wordOf)];
  if (seed) words.push(`seed:${encodeURIComponent(seed)}`);
  if (text !== undefined) {
    const packed = base64(await through(text, new CompressionStream('deflate-raw')));
    words.push(`text:${packed.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')}`);
  }
  return words.join(',');
}
export async function fileOf(words: string[]): Promise<FileRun | undefined> {
  const all = (name: string) => words.filter((word) => word.startsWith(`${name}:`)).map((word) => word.slice(name.length + 1));
  const [name] = all('file');
  if (name === undefined) return undefined;
  const [packed] = all('text');
  const file: FileRun = {
    name: decodeURIComponent(name), settings: all('set').map(decodeURIComponent), faults: words.flatMap((word) => faultOf(word) ?? []),
  };
  const [seed] = all('seed');
  if (seed) file.seed = decodeURIComponent(seed);
  if (packed) {
    const bytes = Uint8Array.from(atob(packed.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
    file.text = new TextDecoder().decode(await through(bytes, new DecompressionStream('deflate-raw')));
  }
  return file;
}

async function textOf({ name, text }: FileRun): Promise<string> {
  if (text !== undefined) return text;
  const { kExamples } = await import('./examples.ts');
  const known = kExamples.get(name);
  if (known === undefined) throw new Error(`Scenario not found: ${name}`);
  return known;
}

// Returns why the simulator in this page cannot run the file; '' if it can.
function refusal(text: string, { name, settings }: FileRun): string {
  const engines = [...text.matchAll(/^[^#\n]*\bengine\s*=\s*"(\w+)"/gm)].map(([, engine]) => engine);
  const asked = settings.findLast((setting) => setting.startsWith('storage.engine='));
  if ((asked?.split('=')[1] ?? engines.at(-1)) !== 'sqlite') return '';
  const path = name.includes('/') ? `scenarios/${name}` : name;
  return `This scenario requires SQLite, which the playground does not include. Run it from the command line:\n\nscripts/wringer run ${path} --html report.html`;
}

export function seedOf(text: string, { settings }: FileRun): string {
  const lines = [...settings.toReversed(), text].join('\n');
  return lines.match(/^[ \t]*["']?seed["']?\s*=\s*["']?(\w+)/m)?.[1].replaceAll('_', '') ?? '1';
}
export const titleOf = (text: string) => text.match(/^name\s*=\s*"(.*)"/m)?.[1] ?? '';

// A frame as high as its page, so that only the window has a scroll bar.
function Report({ address, title }: { address: string; title: string }) {
  const frame = useRef<HTMLIFrameElement>(null);
  const [height, setHeight] = useState(600);
  const fit = () => {
    const page = frame.current?.contentDocument?.documentElement;
    if (!page) return;
    new ResizeObserver(() => setHeight(Math.ceil(page.getBoundingClientRect().height))).observe(page);
  };
  return <iframe ref={frame} class="report" src={address} title={title} height={height} onLoad={fit} />;
}

interface Result {
  page: string;       // the address of the report
  live: Shown | string;  // or why there is no picture
  title: string;
  seed: string;
  head: string;
  why: string;
  figure: string;  // HTML: the transactions of an anomaly, or ''
  command: string;
}

async function run(runs: Runs, file: FileRun): Promise<{ result: Result; judged: Judged }> {
  const text = await textOf(file);
  const refused = refusal(text, file);
  if (refused) throw new Error(refused);
  const seed = file.seed ?? seedOf(text, file);
  const path = file.text === undefined ? `scenarios/${file.name}` : file.name;
  const output = await runs.page(text, path, seed, [...file.settings, ...(file.faults ?? []).map(settingOf)]);
  const end = output.indexOf('\n');
  const html = output.slice(end + 1);
  const { doc, live } = await read(html);
  return {
    judged: judgedOf(JSON.parse(output.slice(0, end))),
    result: {
      page: URL.createObjectURL(new Blob([html], { type: 'text/html' })), live, title: titleOf(text), seed,
      figure: new DOMParser().parseFromString(html, 'text/html').querySelector('figure.anomaly')?.outerHTML ?? '',
      head: doc.head, why: [doc.what, doc.why].filter(Boolean).join(' '), command: `scripts/${doc.repro} --html report.html`,
    },
  };
}

// Lists the settings with which the same faults do no harm.
function Remedies({ live, choose }: { live: Shown; choose: (settings: string[]) => void }) {
  if (live.remedies.length === 0) return null;
  return (
    <section class="luck">
      <h2>Possible fixes</h2>
      <p class="quiet">The run was repeated with the same seed and faults. Each of these changes prevented the violation:</p>
      <ul class="try">
        {live.remedies.map(({ text, detail, settings }) => (
          <li key={text}><span /><span>{text}</span><button type="button" onClick={() => choose(settings)}>show me</button>
            <span class="got">{detail}</span></li>
        ))}
      </ul>
    </section>
  );
}

export function FileView({ runs, file, change, close, told }: {
  runs: Runs; file: FileRun; change: (file: FileRun) => void; close: () => void;
  told: (file: FileRun, judged: Judged) => void;
}) {
  const [shown, setShown] = useState<Result>();
  const [problem, setProblem] = useState('');
  const [busy, setBusy] = useState(true);
  const { name, settings, text, seed, faults = [], report = false } = file;
  useEffect(() => {
    let current = true;
    setBusy(true);
    run(runs, file).then(({ result, judged }) => {
      if (!current) return;
      setProblem('');
      setShown(result);
      told(file, judged);
    }).catch((error: Error) => { if (current) setProblem(error.message); })
      .finally(() => { if (current) setBusy(false); });
    return () => { current = false; };
  }, [name, text, seed, settings.join('\n'), faults.map(wordOf).join()]);
  useEffect(() => () => { if (shown) URL.revokeObjectURL(shown.page); }, [shown]);

  const set = (to: Partial<FileRun>) => change({ ...file, ...to });
  const live = shown?.live;
  return (
    <section aria-label="Scenario file" aria-busy={busy}>
      <p class="filebar">
        <button type="button" onClick={close}>‹ Back to the cluster</button>
        <b>{shown?.title || name}</b>
        {busy && <span role="status">Running …</span>}
      </p>
      {problem && (
        <p class="told" role="alert">{problem}
          {faults.length > 0 && <>{'\n'}<button type="button" onClick={() => set({ faults: faults.slice(0, -1) })}>Undo the last fault</button></>}
        </p>
      )}
      {shown && live && (
        <div class={busy ? 'slow' : ''}>
          <div class="verdict" aria-live="polite"><h1>{shown.head}</h1><p>{shown.why}</p></div>
          {shown.figure && <div dangerouslySetInnerHTML={{ __html: shown.figure }} />}
          {typeof live === 'string' ? <p class="told">{live}</p>
            : <Live shown={live} faults={faults} change={(all) => set({ faults: all })} />}
          {typeof live !== 'string' && <Remedies live={live} choose={(more) => set({ settings: [...settings, ...more] })} />}
        </div>
      )}
      <form class="filebar luck" onSubmit={(e) => {
        e.preventDefault();
        const data = new FormData(e.currentTarget);
        const words = String(data.get('settings')).split(/\s+--set\s+|\s*\n\s*/).map((s) => s.replace(/^--set\s+/, '').trim()).filter(Boolean);
        set({ settings: words, seed: String(data.get('seed')) || undefined });
      }}>
        <label>Seed <input name="seed" size={8} value={seed ?? shown?.seed ?? ''} /></label>
        <label class="wide">Settings <input name="settings" value={settings.join(' --set ')} placeholder="wal.sync=every" /></label>
        <button>Run</button>
      </form>
      {shown && (
        <>
          <div class="cmd"><code>{shown.command}</code><Copy text={() => shown.command}>Copy</Copy></div>
          <p class="buttons"><button type="button" aria-expanded={report} onClick={() => set({ report: !report })}>
            {report ? 'Close the report' : 'Open the report'}</button></p>
          {report && <Report address={shown.page} title={shown.title} />}
        </>
      )}
    </section>
  );
}
