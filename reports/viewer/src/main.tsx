// Starts the script of the page. The page can be read without it: the script adds
// the pictures.
import './page.css';
import { render } from 'preact';
import { App } from './app';
import { showComparison } from './compare';
import { readDocument, readLogs, readMessages, readOperations } from './document';
import { addCopyButtons } from './text';

async function start() {
  addCopyButtons();
  const comparison = document.getElementById('compare');
  if (comparison) {
    showComparison(comparison);
    return;
  }
  const place = document.getElementById('picture');
  if (!place) {  // the pages of a sweep and of a check have no timeline
    document.body.dataset.ready = '0';  // for tests
    return;
  }
  if (!('DecompressionStream' in window)) {
    place.textContent = 'This browser cannot display the timeline. The text of this report contains all results.';
    return;
  }
  const doc = readDocument();
  const [ops, messages, logs] = await Promise.all([
    readOperations(doc.ops), readMessages(doc.msgs), readLogs(doc.logs)]);
  place.replaceChildren();
  render(<App doc={doc} ops={ops} messages={messages} logs={logs} />, place);
}

// The browser paints the text before it runs this.
requestAnimationFrame(() => setTimeout(start));
