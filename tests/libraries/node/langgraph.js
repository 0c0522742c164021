// Runs a graph whose checkpoints and long-term memory are in the store. The leader is killed while one thread waits and others run.
import assert from 'node:assert/strict';
import { Annotation, Command, START, StateGraph, interrupt } from '@langchain/langgraph';
import { RedisSaver } from '@langchain/langgraph-checkpoint-redis';
import { ShallowRedisSaver } from '@langchain/langgraph-checkpoint-redis/shallow';
import { RedisStore } from '@langchain/langgraph-checkpoint-redis/store';
import { connectToLeader, wordCounts, writeThroughKill } from './server.js';

const { redis, killLeader } = await connectToLeader();
const builder = new StateGraph(Annotation.Root({ steps: Annotation({ reducer: (old, added) => [...old, ...added], default: () => [] }) }))
  .addNode('draft', () => ({ steps: ['draft'] }))
  .addNode('review', ({ steps }) => ({ steps: [steps[0] === 'ask' ? interrupt('approve?') : 'approved'] }))
  .addEdge(START, 'draft')
  .addEdge('draft', 'review');
const checkpointer = new RedisSaver(redis);
const graph = builder.compile({ checkpointer });
const thread = (name) => ({ configurable: { thread_id: `user-${name}@example.com` } });

/** The states of a thread by their step. The checkpointer reads them with FT.SEARCH. */
async function history(name, options) {
  const states = [];
  for await (const state of graph.getStateHistory(thread(name), options)) states.push(state);
  return states.sort((a, b) => a.metadata.step - b.metadata.step).map((state) => state.values.steps.join(' '));
}

await graph.invoke({ steps: ['go'] }, thread('done'));
assert.deepEqual(await history('done'), ['', 'go', 'go draft', 'go draft approved']);
assert.deepEqual(await history('done', { filter: { source: 'loop', step: 1 } }), ['go draft']);
await checkpointer.deleteThread(thread('done').configurable.thread_id);
assert.deepEqual(await history('done'), []);

const shallow = builder.compile({ checkpointer: new ShallowRedisSaver(redis) });
await shallow.invoke({ steps: ['ask'] }, thread('shallow'));
assert.deepEqual((await shallow.getState(thread('shallow'))).next, ['review']);

const memory = new RedisStore(redis, { index: { dims: 3, embed: wordCounts('tea', 'coffee') } });
await memory.setup();
await memory.put(['users', 'ada'], 'drink-1', { text: 'likes coffee' });
await memory.put(['users', 'ada'], 'drink-1', { text: 'likes tea' });
await memory.put(['users', 'bob'], 'drink-2', { text: 'likes coffee' });
assert.deepEqual(await memory.listNamespaces(), [['users', 'ada'], ['users', 'bob']]);

await graph.invoke({ steps: ['ask'] }, thread('waiting'));
await writeThroughKill(
  killLeader,
  (id) => graph.invoke({ steps: [`${id}`] }, thread(id)),
  async (id) => (await history(id)).at(-1) === `${id} draft approved`);

assert.deepEqual(await graph.invoke(new Command({ resume: 'yes' }), thread('waiting')), { steps: ['ask', 'draft', 'yes'] });
assert.deepEqual((await memory.get(['users', 'ada'], 'drink-1')).value, { text: 'likes tea' });
assert.deepEqual((await memory.search(['users'], { query: 'coffee' })).map((item) => item.key), ['drink-2', 'drink-1']);
await redis.disconnect();
