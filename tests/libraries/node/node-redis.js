import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { countThroughKill, until, url } from './server.js';

const redis = createClient({ url });
redis.on('error', () => {});
await redis.connect();
const subscriber = redis.duplicate();
subscriber.on('error', () => {});
await subscriber.connect();

await redis.set('node:text', 'hello', { expiration: { type: 'EX', value: 60 } });
await redis.hSet('node:hash', { name: 'Ada', born: '1815' });
await redis.del(['node:list', 'node:sorted', 'node:sum']);
await redis.rPush('node:list', ['a', 'b']);
await redis.zAdd('node:sorted', [{ value: 'one', score: 1 }, { value: 'two', score: 2 }]);
const replies = await redis.multi()
  .get('node:text').hGetAll('node:hash').lPop('node:list').zRange('node:sorted', 0, 0, { REV: true }).exec();
assert.equal(JSON.stringify(replies), '["hello",{"name":"Ada","born":"1815"},"a",["two"]]');

let received = '';
await subscriber.subscribe('node:channel', (message) => { received = message; });
await redis.publish('node:channel', 'hello');
await until(() => received === 'hello');

await countThroughKill(() => redis.incr('node:sum'), () => redis.get('node:sum'));

await until(async () => {
  await redis.publish('node:channel', 'still there?');
  return received === 'still there?';
});
redis.destroy();
subscriber.destroy();
