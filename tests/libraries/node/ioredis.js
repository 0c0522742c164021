import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { countThroughKill, until, url } from './server.js';

// By default the client resends a request whose reply was lost, which can apply INCR twice on any server.
const redis = new Redis(url, { autoResendUnfulfilledCommands: false });
const subscriber = new Redis(url);
redis.on('error', () => {});
subscriber.on('error', () => {});

await redis.del('io:list', 'io:sorted', 'io:sum');
const replies = await redis.pipeline()
  .set('io:text', 'hello', 'EX', 60).hset('io:hash', { name: 'Ada' }).rpush('io:list', 'a', 'b').zadd('io:sorted', 1, 'one').exec();
assert.deepEqual(replies.map(([error]) => error), [null, null, null, null]);
assert.deepEqual(
  await redis.multi().get('io:text').hgetall('io:hash').lrange('io:list', 0, -1).zscore('io:sorted', 'one').exec(),
  [[null, 'hello'], [null, { name: 'Ada' }], [null, ['a', 'b']], [null, '1']]);

let received = '';
subscriber.on('message', (_, message) => { received = message; });
await subscriber.subscribe('io:channel');

await countThroughKill(() => redis.incr('io:sum'), () => redis.get('io:sum'));

await until(async () => {
  await redis.publish('io:channel', 'still there?');
  return received === 'still there?';
});
redis.disconnect();
subscriber.disconnect();
