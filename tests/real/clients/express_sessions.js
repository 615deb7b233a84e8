// The session store of Express: express_sessions.js HOST PORT.
const assert = require('node:assert');
const { RedisStore } = require('connect-redis');
const Redis = require('ioredis');

async function main() {
  const client = new Redis({ host: process.argv[2], port: Number(process.argv[3]) });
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
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
