import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

export const sentinels = process.env.AKKAKV_SENTINELS.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));

export async function count(client) {
  const key = process.env.AKKAKV_KEY;
  assert.equal(await client.get(key), null);
  for (;;) {
    try {
      console.log(String(await client.incr(key)));
      await sleep(2);
    } catch (error) {
      console.log(String(error));
      await sleep(500);
    }
  }
}
