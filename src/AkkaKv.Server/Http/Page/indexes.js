// The status page's list of search indexes, and its query form. It uses the functions of page.js.
'use strict';

const INDEXES_SHOWN = 50;
const DOCUMENTS_SHOWN = 20;
const CHARACTERS_SHOWN = 300;

const mapOf = list => Object.fromEntries(pairs(list));

// Unlike post(), it returns errors as replies: the viewer may lack the permissions for some indexes only.
const ask = (...commands) => request({ database: 0, commands });

function stateOf(info) {
  const errors = mapOf(info['Index Errors']);
  if (errors['background indexing status'] !== 'OK') return make('span', 'does not fit into memory', 'bad');
  if (Number(info.indexing)) return `being built, ${Math.floor(100 * info.percent_indexed)} %`;
  if (!info.hash_indexing_failures) return 'ready';
  const example = toDisplayText(`${errors['last indexing error key']}: ${errors['last indexing error']}`);
  return `ready; ${count(info.hash_indexing_failures)} not indexed, such as ${example}`;
}

function indexRow(name, reply) {
  if (reply.error) return row(toDisplayText(name), '', '', '', '', make('span', reply.error, 'muted'));
  const info = mapOf(reply);
  const definition = mapOf(info.index_definition);
  const fields = info.attributes.map(mapOf).map(field => `${field.attribute} ${field.type}`);
  const texts = [name, `${definition.key_type} ${definition.prefixes.map(prefix => `${prefix}*`).join(' ')}`, fields.join(', ')];
  return row(...texts.map(toDisplayText), count(info.num_docs), bytes(info.total_index_memory_sz_mb * 1024 * 1024), stateOf(info));
}

async function pollIndexes() {
  try {
    const [list] = await ask(['FT._LIST']);
    const names = list.error ? [] : list;
    const shown = names.slice(0, INDEXES_SHOWN);
    const infos = shown.length ? await ask(...shown.map(name => ['FT.INFO', name])) : [];
    const rows = shown.map((name, i) => indexRow(name, infos[i]));
    if (names.length > shown.length) rows.push(row(make('span', `and ${count(names.length - shown.length)} more`, 'muted')));
    find('indexes').tBodies[0].replaceChildren(...rows);
    find('index-names').replaceChildren(...names.map(name => new Option(toDisplayText(name))));
    find('query').elements.index.defaultValue = toDisplayText(names[0] ?? '');
    find('search-indexes').hidden = !names.length;
  } catch {
    // The top of the page reports a server that does not respond.
  }
  setTimeout(pollIndexes, 5000);
}

// A value may have megabytes, so only its start is decoded. The cut must not split a UTF-8 character, of up to four bytes.
function startOf(raw) {
  const bytesMax = 4 * (CHARACTERS_SHOWN + 2);
  const text = toDisplayText(raw.length > bytesMax ? raw.slice(0, bytesMax).replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, '') : raw);
  return text.length > CHARACTERS_SHOWN ? `${text.slice(0, CHARACTERS_SHOWN).toWellFormed()}...` : text;
}

// Each value is decoded by itself, so that a vector does not turn the text beside it into hex.
function documentRow({ id, score, extra_attributes: fields }) {
  const lines = pairs(fields).map(([name, value]) => `${toDisplayText(name)}: ${startOf(`${value ?? 'none'}`)}`);
  return row(toDisplayText(id), `score ${Number(score).toPrecision(3)}`, lines.join('\n'));
}

async function describeQuery(index, query) {
  const [reply] = await ask(['FT.SEARCH', index, query, 'WITHSCORES', 'LIMIT', '0', `${DOCUMENTS_SHOWN}`, 'DIALECT', '2']);
  if (reply.error) throw new Error(reply.error);
  const { total_results: total, results } = mapOf(reply);
  const table = make('table');
  table.createTBody().append(...results.map(mapOf).map(documentRow));
  const first = total > results.length ? `; the first ${results.length} are shown` : '';
  return [note(`${count(total)} document${total === 1 ? '' : 's'}${first}`), table];
}

// Each query gets a panel of its own, so that a late reply cannot replace the result of another.
find('query').addEventListener('submit', async event => {
  event.preventDefault();
  const [form, panel] = [new FormData(event.target), make('div')];
  panel.append(note('Searching...'));
  find('results').replaceChildren(panel);
  const parts = describeQuery(toBytes(form.get('index')), toBytes(form.get('query') || '*'));
  panel.replaceChildren(...await parts.catch(error => [make('p', error.message, 'bad')]));
});

pollIndexes();
