// Shows the files of a single node: their sizes, and how many of their bytes
// would survive a power loss.
import { Scene } from '@scene/scene.ts';
import { seconds } from '@scene/words.ts';

type SceneData = ConstructorParameters<typeof Scene>[0] & { files: [number, number, string, number, number][] };
interface FileSize { at: number; path: string; bytes: number; safe: number }

export class SceneWithFiles extends Scene {
  readonly files: FileSize[];
  constructor(data: SceneData) {
    super(data);
    this.files = data.files.map(([at, , path, bytes, safe]) => ({ at: at / 1000, path, bytes, safe }));
  }
}

function filesAt(scene: SceneWithFiles, time: number): FileSize[] {
  const now = new Map<string, FileSize>();
  for (const file of scene.files) {
    if (file.at > time) break;
    if (file.bytes < 0) now.delete(file.path);
    else now.set(file.path, file);
  }
  return [...now.values()];
}

const kAbout: [RegExp, string][] = [
  [/\.seg$/, 'log'], [/\/log\/meta/, 'term and vote'], [/manifest/, 'list of live tables'],
  [/\/table-/, 'sorted table'], [/\/tree/, 'B-tree'], [/./, 'data'],
];
const about = (path: string) => kAbout.find(([name]) => name.test(path))![1];
const size = (bytes: number) => (bytes < 512 ? `${bytes} B` : `${(bytes / 1024).toFixed(1)} KB`);

// The percentage of the file that is on disk. At most 92 if any byte is not, so
// that the gap is visible.
const shareOf = ({ safe, bytes }: FileSize) => (safe >= bytes ? 100 : Math.min(92, (100 * safe) / bytes));

export function Files({ scene, time, place }: { scene: SceneWithFiles; time: number; place?: { left: number; width: number } }) {
  const files = filesAt(scene, time);
  return (
    <div class="files" style={place && { position: 'absolute', left: `${place.left}px`, width: `${place.width}px`, top: '10px' }}
      role="group" aria-label={`Files on n1 at ${seconds(time)}`}>
      <h3>Files on n1</h3>
      <table>
        {files.map((file) => (
          <tr key={file.path}>
            <td>{about(file.path)} <span class="quiet">{file.path.split('/').at(-1)}</span></td>
            <td class="bytes"><span class="file"><span style={{ width: `${shareOf(file)}%` }} /></span></td>
            <td class="nb">{file.safe < file.bytes ? <b>{size(file.bytes - file.safe)} not on disk</b> : size(file.bytes)}</td>
          </tr>
        ))}
      </table>
    </div>
  );
}
