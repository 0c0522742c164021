// Moves a busy queue from Redis to AkkaKv with `import --follow`, and back with `export --follow`. No job may be lost or run twice.
// The arguments are the command that runs the akkakv program.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { host, port, until } from '../server.js';

const redisPort = port + 89;
const [program, ...programArguments] = process.argv.slice(2);
const runs = new Map();
let added = 0;

async function start(command, args, readyText) {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  process.on('exit', () => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (text) => { output += text; });
  await until(() => output.includes(readyText) || child.exitCode !== null);
  assert.equal(child.exitCode, null, output);
  return child;
}

/** Runs a producer that is faster than its workers, so that waiting, prioritized and delayed jobs remain at each move. */
function startClients(serverPort) {
  const connection = { host, port: serverPort, maxRetriesPerRequest: null };
  const queue = new Queue('moving', { connection });
  let isProducing = true;
  const worker = new Worker('moving', async ({ data }) => {
    runs.set(data, (runs.get(data) ?? 0) + 1);
    if (isProducing) await sleep(50);
  }, { connection, concurrency: 20 });
  const producer = (async () => {
    while (isProducing) {
      const jobs = Array.from({ length: 10 }, () => added++)
        .map((data) => ({ name: 'job', data, opts: { delay: data % 7 ? 0 : 3000, priority: data % 5 ? 0 : 1 + data % 3 } }));
      await queue.addBulk(jobs);
      await sleep(10);
    }
  })();
  const stopProducer = () => { isProducing = false; return producer; };
  return { queue, stopProducer, stop: async () => { await stopProducer(); await worker.close(); await queue.close(); } };
}

/** Returns the seconds between the end of the old clients and the start of the new ones. */
async function move(subcommand, fromPort) {
  const clients = startClients(fromPort);
  await sleep(2000);
  const args = [subcommand, `redis://${host}:${redisPort}`, '--follow', '--force', '--servers', `${host}:${port}`];
  const follower = await start(program, [...programArguments, ...args], 'Up to date');
  await sleep(5000);
  await clients.stop();
  assert(runs.size < added, 'no job is left to move');
  const stopped = Date.now();
  follower.kill('SIGINT');
  assert.equal((await once(follower, 'exit'))[0], 0);
  return (Date.now() - stopped) / 1000;
}

await start('redis-server', ['--bind', host, '--port', redisPort, '--save', '', '--repl-diskless-sync-delay', '0'], 'Ready to accept');
const seconds = [await move('import', redisPort), await move('export', port)];
const { queue, stopProducer } = startClients(redisPort);
await stopProducer();
await until(async () => await queue.getCompletedCount() === added);
assert.equal(runs.size, added);
assert.deepEqual([...new Set(runs.values())], [1]);
console.log(`result: ${added} jobs ran once each; the moves took ${seconds.join(' s and ')} s`);
process.exit(0);
