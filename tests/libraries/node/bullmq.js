// Runs three worker processes. One worker and the server are killed while jobs are running.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Queue, Worker } from 'bullmq';
import { host, killServer, port, until } from './server.js';

const jobs = 60;
const connection = { host, port, maxRetriesPerRequest: null };
const workerQueue = process.argv[2];

if (workerQueue) {
  const settings = { connection, stalledInterval: 1000, lockDuration: 2000, maxStalledCount: 5 };
  process.on('disconnect', () => process.exit());
  const worker = new Worker(workerQueue, async (job) => { process.send(job.data.number); await sleep(20); }, settings);
  worker.on('error', () => {});
} else {
  const name = `jobs-${process.pid}`;
  const queue = new Queue(name, { connection });
  queue.on('error', () => {});
  const started = [];
  const workers = [1, 2, 3].map(() => fork(fileURLToPath(import.meta.url), [name]));
  for (const worker of workers) worker.on('message', (number) => started.push(number));

  for (let number = 0; number < jobs; number++) {
    if (number === jobs / 3) workers[0].kill('SIGKILL');
    if (number === jobs / 2) killServer();
    await queue.add('job', { number }, { jobId: `job-${number}`, delay: number % 2 * 100 });
  }

  await until(async () => await queue.getCompletedCount() === jobs);
  assert.equal(await queue.getFailedCount(), 0);
  assert.equal(new Set(started).size, jobs);
  // Only jobs that were in flight when a worker or the server died may start twice.
  assert(started.length <= jobs + 1 + workers.length, `${jobs} jobs were started ${started.length} times`);
  for (const worker of workers) worker.kill('SIGKILL');
  process.exit(0);
}
