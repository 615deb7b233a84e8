// The workload lin-kv with CASPaxos (Rystsov 2018): each request is one round of
// Paxos that changes the value of its key. There is no leader and no log. The
// state is in memory, so this survives all faults of the network, but no crash.
'use strict';
const node = require('./node');

const GIVE_UP_MS = 300;
const acceptors = new Map();  // by key: { promised, accepted, value }
const rounds = new Map();     // by ballot
let newest = 0;               // the highest ballot seen

// Returns the new value and the reply. A missing key has the value null.
function execute(value, body) {
  if (body.type === 'write') return [body.value, { type: 'write_ok' }];
  if (value === null) return [value, { type: 'error', code: 20 }];
  if (body.type === 'read') return [value, { type: 'read_ok', value }];
  return value === body.from ? [body.to, { type: 'cas_ok' }] : [value, { type: 'error', code: 22 }];
}

function sendToAll(body) {
  for (const dest of [node.id, ...node.peers]) node.send(dest, body);
}

function begin(request) {
  // No two nodes use the same ballot.
  const ballot = newest = (Math.floor(newest / 1000) + 1) * 1000 + Number(node.id.slice(1));
  const round = { request, promises: new Map(), accepts: new Set(), reply: null };
  rounds.set(ballot, round);
  sendToAll({ type: 'prepare', key: request.body.key, ballot });
  setTimeout(() => {
    // Once `accept` has been sent, the request may still take effect.
    if (rounds.delete(ballot)) node.reply(request, { type: 'error', code: round.reply ? 0 : 11 });
  }, GIVE_UP_MS);
}

// Returns null, and tells the sender, if a higher ballot has been promised.
function acceptorFor({ src, body }) {
  newest = Math.max(newest, body.ballot);
  if (!acceptors.has(body.key)) acceptors.set(body.key, { promised: 0, accepted: 0, value: null });
  const acceptor = acceptors.get(body.key);
  if (body.ballot >= acceptor.promised) return Object.assign(acceptor, { promised: body.ballot });
  node.send(src, { type: 'too_low', ballot: acceptor.promised });
  return null;
}

const isMajority = (count) => 2 * count > node.peers.length + 1;

node.run({
  read: begin,
  write: begin,
  cas: begin,
  too_low({ body }) {
    newest = Math.max(newest, body.ballot);
  },
  prepare(message) {
    const acceptor = acceptorFor(message);
    if (acceptor) node.send(message.src, { type: 'promise', ...acceptor });
  },
  promise({ src, body }) {
    const round = rounds.get(body.promised);
    if (!round || round.reply || !isMajority(round.promises.set(src, body).size)) return;
    const last = [...round.promises.values()].reduce((a, b) => (a.accepted >= b.accepted ? a : b));
    const [value, reply] = execute(last.value, round.request.body);
    round.reply = reply;
    sendToAll({ type: 'accept', key: round.request.body.key, ballot: body.promised, value });
  },
  accept(message) {
    const acceptor = acceptorFor(message);
    if (!acceptor) return;
    Object.assign(acceptor, { accepted: message.body.ballot, value: message.body.value });
    node.send(message.src, { type: 'accepted', ballot: message.body.ballot });
  },
  accepted({ src, body }) {
    const round = rounds.get(body.ballot);
    if (!round || !isMajority(round.accepts.add(src).size)) return;
    rounds.delete(body.ballot);
    node.reply(round.request, round.reply);
  },
});
