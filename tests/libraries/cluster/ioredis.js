import { Cluster } from 'ioredis';
import { consume, names, nodes, produce, received, script } from './work.js';

function connect(options) {
  const client = new Cluster(nodes, { slotsRefreshInterval: 2000, redisOptions: { socketTimeout: 2000 }, ...options });
  client.on('error', () => {});
  return client;
}

const last = (results) => {
  const [error, value] = results.at(-1);
  if (error) throw error;
  return value;
};

const subscriber = connect({ shardedSubscribers: true });
subscriber.on('smessage', received);
for (const name of names) {
  await subscriber.ssubscribe(name);
  const consumer = connect();
  consume(name, async (list) => (await consumer.blpop(list, 1))?.[1]);
}

const client = connect();
client.defineCommand('increment', { numberOfKeys: 1, lua: script });
await produce({
  increments: [
    (key) => client.incr(key),
    async (key) => last(await client.pipeline().get(key).incr(key).exec()),
    async (key) => last(await client.multi().get(key).incr(key).exec()),
    (key) => client.increment(key),
  ],
  push: (list, value) => client.rpush(list, value),
  publish: (channel, value) => client.spublish(channel, value),
});
