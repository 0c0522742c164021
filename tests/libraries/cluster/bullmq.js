// Runs BullMQ with a hash-tagged prefix on ioredis cluster connections, and checks that every job finishes.
//
// usage: AKKAKV_NODES=PORT,... node bullmq.js SECONDS   adds jobs for this time or until SIGINT, while the caller disturbs the deployment
//        AKKAKV_NODES=PORT,... node bullmq.js disturb   moves the queue's slot twice, and kills the source's and then the target's leader
//
// The servers are on 127.0.0.1. With `disturb`, a supervisor such as `cluster --shards 3` must restart them.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Cluster } from 'ioredis';

const prefix = '{jobs}';
const name = `queue-${Date.now()}`;
const nodes = process.env.AKKAKV_NODES.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const ignore = () => {};
const connect = () => new Cluster(nodes, { slotsRefreshInterval: 2000, redisOptions: { maxRetriesPerRequest: null } }).on('error', ignore);

/** Retries for up to two minutes while the condition is false or throws. */
async function until(what, condition) {
  for (const end = Date.now() + 120_000; !await condition().catch((error) => console.log(String(error))); await sleep(20))
    assert(Date.now() < end, `timed out waiting for ${what}`);
}

const started = [];
const completed = new Set();
for (let worker = 0; worker < 3; worker++) {
  const settings = { connection: connect(), prefix, concurrency: 4, stalledInterval: 1000, lockDuration: 5000, maxStalledCount: 100 };
  new Worker(name, async (job) => { started.push(job.id); await sleep(20); }, settings)
    .on('completed', (job) => completed.add(job.id))
    .on('error', ignore);
}

const client = connect();
const queue = new Queue(name, { connection: client, prefix }).on('error', ignore);
let jobs = 0;
let isAdding = true;
const adding = (async () => {
  // The id makes it safe to add a job again whose reply was lost.
  for (; isAdding; jobs++, await sleep(20))
    await until('a job to be added', () => queue.add('job', {}, { jobId: `job-${jobs}`, delay: jobs % 2 * 100 }));
})();

async function moveAndKill(victim) {
  const slot = await client.cluster('KEYSLOT', prefix);
  const readShards = async () => (await client.cluster('SHARDS')).map(([, ends, , servers]) => ({
    ownsSlot: ends.some((first, index) => index % 2 === 0 && first <= slot && slot <= ends[index + 1]),
    leader: client.nodes().find((node) => node.options.port === servers[0][3]),
    isHealthy: servers.every((server) => server.at(-1) === 'online'),
  }));

  let shards;
  await until('all servers', async () => (shards = await readShards()).every((shard) => shard.isHealthy && shard.leader));
  const source = shards.findIndex((shard) => shard.ownsSlot);
  const target = (source + 1) % shards.length;
  const server = Number((await shards[victim === 'source' ? source : target].leader.info('server')).match(/process_id:(\d+)/)[1]);
  const hasMoved = async () => (await readShards())[target].ownsSlot;
  await shards[0].leader.call('SHARD', 'MOVE', slot, target);
  await until('the copy to begin', async () => {
    const state = await shards[target].leader.call('SHARD', 'STATE');
    return state[state.indexOf('staged-bytes') + 1] > 1_000_000 || hasMoved();
  });
  process.kill(server, 'SIGKILL');
  await until('the move', hasMoved);
  const before = completed.size;
  await until('more jobs', async () => completed.size > before + 50);
}

if (process.argv[2] === 'disturb') {
  // These keys make the move long enough for a kill to interrupt it.
  const ballast = Array.from({ length: 200 }, (_, number) => `${prefix}:${name}:ballast:${number}`);
  for (const key of ballast) await client.set(key, 'x'.repeat(100_000));
  await moveAndKill('source');
  await moveAndKill('target');
  assert.equal(await client.del(ballast), ballast.length);
} else {
  await Promise.race([sleep(1000 * Number(process.argv[2])), new Promise((resolve) => process.once('SIGINT', resolve))]);
}

isAdding = false;
await adding;
await until('all jobs to finish', async () => await queue.getCompletedCount() === jobs);
assert.equal(await queue.getFailedCount(), 0);
assert.equal(new Set(started).size, jobs);
console.log(`result: ${jobs} jobs finished, ${started.length - jobs} started again`);
process.exit(0);
