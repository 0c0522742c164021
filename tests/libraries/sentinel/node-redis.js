import { createSentinel } from 'redis';
import { count, sentinels } from './count.js';

const client = createSentinel({
  name: 'mymaster',
  sentinelRootNodes: sentinels,
  sentinelClientOptions: { pingInterval: 500, socket: { socketTimeout: 1000 } },
});
client.on('error', () => {});
await client.connect();
await count(client);
