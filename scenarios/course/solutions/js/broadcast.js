// The workload broadcast: tell the neighbours each value until they acknowledge it.
'use strict';
const node = require('./node');

const values = new Set();
const owed = new Map();  // for each neighbour, the values that it has not acknowledged

function learn(value, source) {
  if (values.has(value)) return;
  values.add(value);
  for (const [neighbour, missing] of owed) {
    if (neighbour !== source) missing.add(value);
  }
}

setInterval(() => {
  for (const [neighbour, missing] of owed) {
    if (missing.size > 0) node.send(neighbour, { type: 'gossip', values: [...missing] });
  }
}, 100);

node.run({
  topology(request) {
    for (const neighbour of request.body.topology[node.id]) owed.set(neighbour, new Set());
    node.reply(request, { type: 'topology_ok' });
  },
  broadcast(request) {
    learn(request.body.message, request.src);
    node.reply(request, { type: 'broadcast_ok' });
  },
  read(request) {
    node.reply(request, { type: 'read_ok', messages: [...values] });
  },
  gossip({ src, body }) {
    body.values.forEach((value) => learn(value, src));
    node.send(src, { type: 'gossip_ok', values: body.values });
  },
  gossip_ok({ src, body }) {
    body.values.forEach((value) => owed.get(src).delete(value));
  },
});
