// The workload that drive.py describes, for the Node.js clients.
import { setTimeout as sleep } from 'node:timers/promises';

export const nodes = process.env.AKKAKV_NODES.split(',').map((port) => ({ host: '127.0.0.1', port: Number(port) }));
export const names = process.env.AKKAKV_NAMES.split(',');
export const script = "return redis.call('INCR', KEYS[1])";

export const received = (name, value) => console.log(`received ${name} ${value}`);

async function repeat(step) {
  for (let round = 0; ; round++) {
    try {
      await step(round);
    } catch (error) {
      console.log(String(error).replaceAll('\n', ' '));
      await sleep(500);
    }
  }
}

/** Blocks on the name's list for ever. `pop` returns the element, or nothing after a timeout. */
export const consume = (name, pop) => repeat(async () => {
  const value = await pop(`${name}:list`);
  if (value) console.log(`popped ${name} ${value}`);
});

/** Counts for ever. Each of `increments` adds 1 to a key and returns its value. */
export const produce = ({ increments, push, publish }) => repeat(async (round) => {
  for (const name of names) {
    const value = String(await increments[round % increments.length](name));
    console.log(`counted ${name} ${value}`);
    await push(`${name}:list`, value);
    await publish(name, value);
  }
  await sleep(5);
});
