// Checks that clients which connect before and after a pause of the primary see each other, through Sentinel or through a proxy at the
// port AKKAKV_PROXY. socket.io counts its servers with PUBSUB NUMSUB, and BullMQ its workers with CLIENT LIST: both cover one server.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { createAdapter } from '@socket.io/redis-adapter';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { sentinels } from './count.js';

// Without failoverDetector these clients ignore +switch-master, like redis-py and Predis.
const proxy = Number(process.env.AKKAKV_PROXY);
const address = proxy ? { host: '127.0.0.1', port: proxy } : { name: 'mymaster', sentinels };
const connect = (options) => new Redis({ ...address, maxRetriesPerRequest: null, ...options }).on('error', () => {});
const field = async (redis, name) => (await redis.info()).match(new RegExp(`^${name}:(.*)$`, 'm'))[1];
const queue = new Queue(`gather-${Date.now()}`, { connection: connect() }).on('error', () => {});
const applications = [];

async function startApplication() {
  const http = createServer();
  const server = new Server(http, { adapter: createAdapter(connect(), connect()) });
  await new Promise((resolve) => http.listen(0, '127.0.0.1', resolve));
  await new Promise((resolve) => io(`http://127.0.0.1:${http.address().port}`).on('connect', resolve));
  await new Worker(queue.name, async () => {}, { connection: connect() }).on('error', () => {}).waitUntilReady();
  applications.push(server);
}

async function check() {
  for (const server of applications) assert.equal((await server.fetchSockets()).length, applications.length, 'sockets');
  assert.equal((await queue.getWorkers()).length, applications.length, 'workers');
}

await startApplication();
const pid = Number(await field(connect(), 'process_id'));
process.kill(pid, 'SIGSTOP');
await sleep(1500);
process.kill(pid, 'SIGCONT');
await startApplication();
await sleep(8000); // The leader has returned to the paused server by now.
await startApplication();
await sleep(1000);
await check();

if (!proxy) {
  const [primary, replica] = [connect(), connect({ role: 'slave' })];
  await primary.set(queue.name, 'written');
  assert.equal(await replica.get(queue.name), 'written');
  assert.notEqual(await field(replica, 'server'), await field(primary, 'server'));
}
process.exit(0);
