// Helpers for the library tests: the server's address, and killing the server.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

export const host = '127.0.0.1';
export const port = Number(process.env.AKKAKV_PORT);
export const url = `redis://${host}:${port}`;

/** Kills the server with SIGKILL. The cluster supervisor restarts it. */
export function killServer() {
  process.kill(Number(readFileSync(process.env.AKKAKV_LOCK)), 'SIGKILL');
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
