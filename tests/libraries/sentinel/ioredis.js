import { Redis } from 'ioredis';
import { count, sentinels } from './count.js';

const client = new Redis({ name: 'mymaster', sentinels, failoverDetector: true, sentinelCommandTimeout: 500, socketTimeout: 2000 });
client.on('error', () => {});
await count(client);
