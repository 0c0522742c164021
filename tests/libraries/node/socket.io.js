// Runs two application servers. A message emitted at one must reach a client of the other.
import { createServer } from 'node:http';
import { createAdapter } from '@socket.io/redis-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { killServer, until, url } from './server.js';

// The adapter publishes without handling failures.
process.on('unhandledRejection', () => {});

async function start() {
  const publisher = createClient({ url });
  const subscriber = publisher.duplicate();
  for (const redis of [publisher, subscriber]) redis.on('error', () => {});
  await Promise.all([publisher.connect(), subscriber.connect()]);
  const http = createServer();
  const server = new Server(http, { adapter: createAdapter(publisher, subscriber) });
  server.on('connection', (socket) => socket.join('room'));
  await new Promise((resolve) => http.listen(0, '127.0.0.1', resolve));
  return { server, address: `http://127.0.0.1:${http.address().port}` };
}

const [first, second] = [await start(), await start()];
const listener = io(second.address);
let received = '';
listener.on('chat', (message) => { received = message; });

async function untilReceived(message) {
  await until(() => {
    first.server.to('room').emit('chat', message);
    return received === message;
  });
}

await untilReceived('hello');
killServer();
await untilReceived('still there?');
process.exit(0);
