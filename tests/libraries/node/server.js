// Helpers for the library tests: the server's address, and killing the server.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis4';

export const host = '127.0.0.1';
export const port = Number(process.env.AKKAKV_PORT);
export const url = `redis://${host}:${port}`;

/** Kills the server with SIGKILL. The cluster supervisor restarts it. */
export function killServer() {
  process.kill(Number(readFileSync(process.env.AKKAKV_LOCK)), 'SIGKILL');
}

/** Connects to the leader with node-redis 4, which the search libraries use. Returns the client, and a function that kills the leader. */
export async function connectToLeader() {
  let leader;
  await until(async () => {
    for (const candidate of [port, port + 1, port + 2]) {
      const redis = await createClient({ socket: { host, port: candidate } }).on('error', () => {}).connect();
      const info = await redis.info();
      if (/^state:leader/m.test(info)) {
        leader = { redis, killLeader: () => process.kill(Number(info.match(/^process_id:(\d+)/m)[1]), 'SIGKILL') };
        return true;
      }
      await redis.disconnect();
    }
    return false;
  });
  return leader;
}

/** Retries for up to a minute while the condition is false or throws, because the server may be down. */
export async function until(condition) {
  for (const end = Date.now() + 60_000; ;) {
    try {
      if (await condition()) return;
      assert(Date.now() < end, 'the condition did not become true in time');
    } catch (error) {
      if (Date.now() >= end) throw error;
    }
    await sleep(20);
  }
}

/** Increments while the server is killed. An acknowledged increment must count once, and a failed one at most once. */
export async function countThroughKill(increment, read) {
  const counted = new Set();
  let failed = 0;
  let afterwards = -1;

  async function count() {
    while (afterwards < 50) {
      try {
        const value = Number(await increment());
        assert(!counted.has(value), 'two increments returned the same value');
        counted.add(value);
        if (afterwards >= 0) afterwards++;
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error;
        failed++;
      }
      await sleep(1);
    }
  }

  const counting = [count(), count(), count(), count()];
  await sleep(200);
  killServer();
  afterwards = 0;
  await Promise.all(counting);

  let sum;
  await until(async () => (sum = Number(await read())) >= 0);
  assert(sum >= counted.size && sum <= counted.size + failed, `${counted.size} counted, ${failed} failed, but the sum is ${sum}`);
}

/**
 * Calls write(id) with new ids while kill() ends the server. find(id) must return true for each acknowledged write: at once, and after the
 * failover. Returns the ids of the acknowledged writes, and the number of failed ones.
 */
export async function writeThroughKill(kill, write, find) {
  const written = [];
  let next = 0;
  let wanted = Infinity;

  async function check(id) {
    let isFound;
    await until(async () => { isFound = await find(id); return true; });
    assert(isFound, `a query missed the acknowledged write ${id}`);
  }

  async function writeAndCheck() {
    while (written.length < wanted) {
      const id = next++;
      if (await write(id).then(() => true, () => false)) {
        written.push(id);
        await check(id);
      }
      await sleep(1);
    }
  }

  const writing = [writeAndCheck(), writeAndCheck(), writeAndCheck(), writeAndCheck()];
  await until(() => written.length >= 50);
  kill();
  wanted = written.length + 50;
  await Promise.all(writing);

  for (const id of written) await check(id);
  console.log(`result: queries found all ${written.length} acknowledged writes; ${next - written.length} writes failed`);
  return { written, failed: next - written.length };
}

/** Embeddings without a model: one dimension counts each of these words, and the last keeps every vector from being zero. */
export function wordCounts(...words) {
  const embed = (text) => [...words.map((word) => text.split(' ').filter((other) => other === word).length), 0.1];
  return { embedQuery: async (text) => embed(text), embedDocuments: async (texts) => texts.map(embed) };
}
