// The search and the filters of the log table.
import type { Stage } from './stage';
import { count } from './words';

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
