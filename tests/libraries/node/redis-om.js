// Stores and queries entities as hashes and as JSON documents. The leader is killed while more are saved.
import assert from 'node:assert/strict';
import { EntityId, Repository, Schema } from 'redis-om';
import { connectToLeader, writeThroughKill } from './server.js';

const { redis, killLeader } = await connectToLeader();
const fields = {
  name: { type: 'string', sortable: true },
  about: { type: 'text' },
  labels: { type: 'string[]' },
  price: { type: 'number', sortable: true },
  open: { type: 'boolean' },
  since: { type: 'date', sortable: true },
  place: { type: 'point' },
};
const shop = (name, about, labels, price, open, year, longitude, latitude) =>
  ({ name, about, labels, price, open, since: new Date(Date.UTC(year, 0)), place: { longitude, latitude } });
const shops = {
  oslo: shop("Ada's tea-room", 'Green tea and fresh cakes', ['tea', 'wi-fi'], 20, true, 2001, 10.75, 59.91),
  drammen: shop('Bean & Co.', 'Roasting coffee, baking a cake', ['coffee', 'wi-fi'], 35.5, true, 2015, 10.2, 59.74),
  bergen: shop('Cup', 'Tea that is green', ['tea'], 50, false, 2020, 5.32, 60.39),
};
const ids = async (search) => (await search.sortAscending('price').return.all()).map((entity) => entity[EntityId]);

const repositories = [];
for (const dataStructure of ['HASH', 'JSON']) {
  const repository = new Repository(new Schema(`shop${dataStructure}`, fields, { dataStructure }), redis);
  repositories.push(repository);
  await repository.createIndex();
  for (const [id, entity] of Object.entries(shops)) await repository.save(id, entity);
  const where = (field) => repository.search().where(field);

  assert.deepEqual(Object.fromEntries(Object.entries(await where('name').equals("Ada's tea-room").return.first())), shops.oslo);
  assert.deepEqual(await ids(where('about').matches('cake')), ['oslo', 'drammen']);
  assert.deepEqual(await ids(where('about').matchesExactly('green tea')), ['oslo']);
  assert.deepEqual(await ids(where('about').matches('cofee', { fuzzyMatching: true })), ['drammen']);
  assert.deepEqual(await ids(where('about').matches('roa*')), ['drammen']);
  assert.deepEqual(await ids(where('labels').contains('wi-fi').and('labels').does.not.contain('tea')), ['drammen']);
  assert.deepEqual(await ids(where('labels').containsOneOf('coffee', 'milk').or('open').is.false()), ['drammen', 'bergen']);
  assert.deepEqual(await ids(where('price').between(20, 35.5)), ['oslo', 'drammen']);
  assert.deepEqual(await ids(where('since').after(new Date(Date.UTC(2015, 0)))), ['bergen']);
  assert.deepEqual(await ids(where('place').inRadius((circle) => circle.origin(10.7, 59.9).radius(50).kilometers)), ['oslo', 'drammen']);
  assert.deepEqual(await repository.search().sortDescending('name').return.pageOfIds(1, 2), ['drammen', 'oslo']);
  assert.equal(await repository.search().return.maxId('since'), 'bergen');

  await repository.save('bergen', { ...shops.bergen, price: 1 });
  await repository.remove('oslo');
  assert.deepEqual(await ids(repository.search()), ['bergen', 'drammen']);
}

const { written, failed } = await writeThroughKill(
  killLeader,
  (id) => repositories[id % 2].save(`new${id}`, { labels: ['new'], price: id }),
  async (id) => await repositories[id % 2].search().where('price').equals(id).and('labels').contains('new').firstId() === `new${id}`);

// return.all() reads pages of ten.
const found = (await Promise.all(repositories.map((repository) => ids(repository.search().where('labels').contains('new'))))).flat();
assert.deepEqual(written.filter((id) => !found.includes(`new${id}`)), []);
assert(found.length <= written.length + failed);
for (const repository of repositories) await repository.dropIndex();
await redis.disconnect();
