// The text below the picture. It describes the object that is under the pointer
// or selected.
import { Outcome } from './document';
import { messagesDrawnMost, messagesInView } from './draw_messages';
import { target, type Picture } from './picture';
import { action, client, count, counted, duration, roleName, seconds, version, workNames } from './words';

export interface Info { strong: string; rest: string }

function ofOperation(s: Picture, row: number): Info {
  const { ops, doc } = s;
  const after = duration(ops.end[row] - ops.call[row]);
  const failed = ops.outcome[row] === Outcome.Failed;
  const node = ops.node[row] ? ` ${failed ? 'on' : 'by'} ${doc.nodes[ops.node[row] - 1]}` : '';
  const answer = ops.outcome[row] === Outcome.Unknown ? 'no response'
    : `${failed ? 'failed' : 'served'}${node} after ${after}`;
  const detail = ops.texts.get(row)?.[1].replace(/(?<== )v(\d+)/g, (_, id) => version(Number(id)));
  return {
    strong: action(doc, ops, row),
    rest: `${ops.end[row] === 0 ? 'preload' : client(doc, ops.client[row])} · called at ${seconds(ops.call[row], 4)} · ${answer}${detail ? ` · ${detail}` : ''}`,
  };
}

function ofMessages(s: Picture): Info {
  const { scene: [from, to], sent } = s.doc;
  if (!s.messages.count) return { strong: '', rest: `${count(sent)} messages were sent. They are not included in this report.` };
  const shown = messagesInView(s).length;
  if (!shown) {
    return { strong: '', rest: `No messages in this range. Messages were recorded from ${seconds(from, 2)} to ${seconds(to, 2)}.` };
  }
  return {
    strong: `${counted(shown, 'message')}.`,
    rest: shown > messagesDrawnMost ? `Zoom in: arrows appear below ${messagesDrawnMost}.` : '× dropped, ▪ delayed.',
  };
}

export function infoOf(s: Picture): Info {
  const thing = target(s, s.hovered ?? s.selected);
  switch (thing?.kind) {
    case 'op': return ofOperation(s, thing.at);
    case 'fault': {
      const fault = s.doc.faults[thing.at];
      return {
        strong: fault.title,
        rest: `${seconds(fault.from)} to ${seconds(fault.to)} · effect: ${fault.effect}`,
      };
    }
    case 'role': {
      const role = s.doc.roles[thing.at];
      return {
        strong: `${s.doc.nodes[role[0]]}: ${roleName(role)}`,
        rest: `${seconds(role[1], 4)} to ${seconds(role[2], 4)} (${duration(role[2] - role[1])})`,
      };
    }
    case 'work': {
      const [node, from, to, kind, detail] = s.doc.works[thing.at];
      return {
        strong: `${s.doc.nodes[node]}: ${workNames[kind]}`,
        rest: `${seconds(from, 4)} to ${seconds(to, 4)} (${duration(to - from)})${detail && ` · ${detail}`}`,
      };
    }
    case 'log': {
      const line = s.log[thing.at];
      return { strong: `${s.doc.nodes[line.node] ?? ''} at ${seconds(line.t, 4)}`.trim(), rest: line.text };
    }
    case 'evidence': {
      const reason = s.doc.evidence[thing.at];
      return { strong: reason.text, rest: reason.detail };
    }
  }
  if (s.showMessages) return ofMessages(s);
  return {
    strong: '',
    rest: `Time runs from left to right. Select anything for details. ${s.layout.hidden}`.trim(),
  };
}
