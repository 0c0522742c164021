// Finds similar documents with both of LangChain's vector stores. The leader is killed while more are added.
import assert from 'node:assert/strict';
import { FluentRedisVectorStore, Geo, Num, RedisVectorStore, Tag, Text } from '@langchain/redis';
import { connectToLeader, wordCounts, writeThroughKill } from './server.js';

const { redis, killLeader } = await connectToLeader();
const embeddings = wordCounts('tea', 'coffee', 'cake');
const documents = [
  { pageContent: 'green tea', metadata: { kind: 'hot-drink', price: 20, place: [10.75, 59.91], note: 'picked in spring' } },
  { pageContent: 'tea with cake', metadata: { kind: 'menu', price: 35, place: [10.2, 59.74], note: 'served daily at noon' } },
  { pageContent: 'black coffee', metadata: { kind: 'hot-drink', price: 50, place: [5.32, 60.39], note: 'roasted daily by us' } },
];
const nearest = async (store, query, filter) => (await store.similaritySearch(query, 2, filter)).map((found) => found.pageContent);

const basic = await RedisVectorStore.fromDocuments(documents, embeddings, { redisClient: redis, indexName: 'basic' });
const [[best, distance], [, secondDistance]] = await basic.similaritySearchWithScore('tea', 2);
assert.deepEqual(best.metadata, documents[0].metadata);
assert(Math.abs(distance) < 1e-6 && Math.abs(secondDistance - (1 - Math.sqrt(1.01 / 2.01))) < 1e-6);
// The library escapes the quotes in its metadata, which joins them to the first and last word of a value.
assert.deepEqual(await nearest(basic, 'coffee', ['daily']), ['black coffee', 'tea with cake']);
assert.deepEqual((await basic.asRetriever(1).invoke('cake')).map((found) => found.pageContent), ['tea with cake']);

const fluent = await FluentRedisVectorStore.fromDocuments(documents, embeddings, {
  redisClient: redis,
  indexName: 'fluent',
  customSchema: [
    { name: 'kind', type: 'tag' }, { name: 'price', type: 'numeric' }, { name: 'place', type: 'geo' }, { name: 'note', type: 'text' },
  ],
});
assert.deepEqual(await nearest(fluent, 'tea', Tag('kind').eq('hot-drink')), ['green tea', 'black coffee']);
assert.deepEqual(await nearest(fluent, 'tea', Num('price').gt(20).and(Tag('kind').ne('menu'))), ['black coffee']);
assert.deepEqual(await nearest(fluent, 'tea', Text('note').match('roast').or(Num('price').eq(35))), ['tea with cake', 'black coffee']);
assert.deepEqual(await nearest(fluent, 'cake', Geo('place').within(10.7, 59.9, 50, 'km')), ['tea with cake', 'green tea']);

// The default keys are numbered by the size of the index, so concurrent writers must choose their own.
await writeThroughKill(
  killLeader,
  (id) => basic.addDocuments([{ pageContent: `tea ${id}`, metadata: { note: `the n${id} one` } }], { keys: [`doc:basic:new${id}`] }),
  async (id) => (await nearest(basic, 'tea', [`n${id}`])).join() === `tea ${id}`);

await basic.delete({ deleteAll: true });
assert.equal(await basic.checkIndexExists(), false);
assert.deepEqual(await redis.keys('doc:basic:*'), []);
await redis.disconnect();
