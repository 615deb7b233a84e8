// Maelstrom's protocol for Node.js: one JSON message on each line.
'use strict';
const readline = require('readline');

const node = {
  id: null,
  peers: [],
  send(dest, body) {
    process.stdout.write(JSON.stringify({ src: node.id, dest, body }) + '\n');
  },
  reply(request, body) {
    node.send(request.src, { ...body, in_reply_to: request.body.msg_id });
  },
  // `handlers` has a function for each type. That of `init` is optional.
  run(handlers) {
    readline.createInterface({ input: process.stdin }).on('line', (line) => {
      const message = JSON.parse(line);
      const { type } = message.body;
      if (type === 'init') {
        node.id = message.body.node_id;
        node.peers = message.body.node_ids.filter((id) => id !== node.id);
        node.reply(message, { type: 'init_ok' });
      }
      handlers[type]?.(message);
    });
  },
};

module.exports = node;
