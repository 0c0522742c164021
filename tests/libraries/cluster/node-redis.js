import { createCluster } from 'redis';
import { consume, names, nodes, produce, received, script } from './work.js';

const connect = () => createCluster({
  rootNodes: nodes.map((socket) => ({ socket })),
  defaults: { pingInterval: 500, socket: { socketTimeout: 2000, reconnectStrategy: 200 } },
  topologyRefreshOnReconnectionAttemptStrategy: 500,
}).on('error', () => {}).connect();

const client = await connect();
for (const name of names) {
  await client.sSubscribe(name, (value) => received(name, value));
  const consumer = await connect();
  consume(name, async (list) => (await consumer.blPop(list, 1))?.element);
}

await produce({
  increments: [
    (key) => client.incr(key),
    async (key) => (await client.multi().get(key).incr(key).execAsPipeline()).at(-1),
    async (key) => (await client.multi().get(key).incr(key).exec()).at(-1),
    (key) => client.eval(script, { keys: [key] }),
  ],
  push: (list, value) => client.rPush(list, value),
  publish: (channel, value) => client.sPublish(channel, value),
});
