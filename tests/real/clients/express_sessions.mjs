// The session store of Express: node express_sessions.mjs HOST PORT.
import assert from 'node:assert';
import { RedisStore } from 'connect-redis';
import { createClient } from 'redis';

const client = createClient({ socket: { host: process.argv[2], port: Number(process.argv[3]) } });
await client.connect();
const store = new RedisStore({ client });
const session = { cookie: { expires: new Date(Date.now() + 600_000) }, user: 'ann' };
await store.set('one', session);
await store.set('two', session);
await store.touch('one', session);
assert.equal((await store.get('one')).user, 'ann');
assert.ok(await client.ttl('sess:one') > 0);
await store.destroy('one');
assert.deepEqual(await store.ids(), ['two']);
await store.clear();
assert.equal(await store.length(), 0);
await client.quit();
