import { ClusterBatch, GlideClusterClient, GlideClusterClientConfiguration, Logger, Script } from '@valkey/valkey-glide';
import { consume, names, nodes, produce, received, script } from './work.js';

Logger.init('off');
const connect = (options) => GlideClusterClient.createClient({
  addresses: nodes, requestTimeout: 2000, periodicChecks: { duration_in_sec: 2 }, ...options,
});

const client = await connect({
  pubsubSubscriptions: {
    channelsAndPatterns: { [GlideClusterClientConfiguration.PubSubChannelModes.Sharded]: new Set(names) },
    callback: ({ channel, message }) => received(channel, message),
  },
});
for (const name of names) {
  const consumer = await connect();
  consume(name, async (list) => (await consumer.blpop([list], 1))?.[1]);
}

const increment = new Script(script);
const batch = async (key, isAtomic) => (await client.exec(new ClusterBatch(isAtomic).get(key).incr(key), true)).at(-1);
await produce({
  increments: [
    (key) => client.incr(key),
    (key) => batch(key, false),
    (key) => batch(key, true),
    (key) => client.invokeScript(increment, { keys: [key] }),
  ],
  push: (list, value) => client.rpush(list, [value]),
  publish: (channel, value) => client.publish(value, channel, true),
});
