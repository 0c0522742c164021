// The status page: polls the servers once a second, and browses keys on request. Server data is always inserted as text, never as markup.
'use strict';

const POINTS = 120;
const COLORS = 7;
const find = id => document.getElementById(id);
const count = number => Math.round(number).toLocaleString('en');
const clock = time => new Date(time).toLocaleTimeString('en-GB');

function bytes(size) {
  let unit = 0;
  for (; size >= 1024 && unit < 4; unit++) size /= 1024;
  return `${size < 10 && unit ? size.toFixed(1) : Math.round(size)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

function duration(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

function make(tag, text, className) {
  const element = document.createElement(tag);
  if (text !== undefined) element.textContent = text;
  if (className) element.className = className;
  return element;
}

function row(...cells) {
  const line = make('tr');
  line.append(...cells.map(cell => cell instanceof Node && cell.tagName === 'TD' ? cell : cellOf(cell)));
  return line;
}

function cellOf(content) {
  const cell = make('td');
  cell.append(content);
  return cell;
}

// --- Servers ---

const previousSamples = new Map();
const chartHistory = {};

// Returns a server's rates and latencies since the previous poll, or null if there is no comparable sample.
function rates(server) {
  const before = previousSamples.get(server.id);
  previousSamples.set(server.id, server);
  if (!before || before.started !== server.started || before.time >= server.time) return null;
  const seconds = (server.time - before.time) / 1000;
  const [reads, writes] = [subtractHistograms(before.reads, server.reads), subtractHistograms(before.writes, server.writes)];
  return {
    commands: Math.max(0, server.commands - before.commands) / seconds,
    processor: (server.processor - before.processor) / seconds,
    reads,
    writes,
    tiering: before.tiering && server.tiering && tieringRates(before.tiering, server.tiering),
    sync: server.syncs > before.syncs ? 1000 * (server.syncTime - before.syncTime) / (server.syncs - before.syncs) : null,
  };
}

function tieringRates(before, now) {
  const lookups = now.lookups - before.lookups;
  return {
    hitRate: lookups > 0 ? Math.max(0, 1 - (now.misses - before.misses) / lookups) : null,
    reads: subtractHistograms(before.reads, now.reads),
  };
}

// Subtracts two cumulative histograms, each a flat list of nanoseconds and counts.
function subtractHistograms(before, now) {
  const old = new Map();
  for (let i = 0; i < before.length; i += 2) old.set(before[i], before[i + 1]);
  const times = [];
  for (let i = 0; i < now.length; i += 2) {
    const added = now[i + 1] - (old.get(now[i]) ?? 0);
    if (added > 0) times.push([now[i], added]);
  }
  return times;
}

function percentile(times, percent) {
  const all = times.flat(1).sort((a, b) => a[0] - b[0]);
  let left = all.reduce((sum, [, number]) => sum + number, 0) * percent / 100;
  for (const [nanoseconds, number] of all) {
    left -= number;
    if (left <= 0) return nanoseconds / 1e6;
  }
  return null;
}

// Returns the problem of a server: what it observes by itself, or else the report of the leader, which every ready server repeats.
function diagnose(server, servers) {
  const reportOf = witness => witness?.problems?.find(problem => problem.server === server.id);
  const witness = servers.find(other => other.ready && other.state === 'leader') ?? servers.find(other => other.ready);
  const own = reportOf(server);
  return own?.condition === 'stuck' ? own : reportOf(witness) ?? own;
}

const describeCondition = problem => [problem.condition.replace('_', ' '), problem.condition === 'slow' ? 'warn' : 'bad'];

// Returns the text and the class of a server's cell in the Role column.
function describeRole(server) {
  const states = server.role === 'voter' || server.state === 'leader' ? [server.state] : [];
  const role = [...states, server.role === 'voter' ? null : server.role.replace('_', ' ')].filter(Boolean).join(', ');
  const withRole = ([text, className]) => [role ? `${role}, ${text}` : text, className];
  if (server.isForeign) return withRole(['other cluster', 'bad']);
  if (server.divergence && server.divergence !== 'none') return withRole(['diverged', 'bad']);
  if (server.checksumDisputed) return withRole(['data disputed', 'bad']);
  const { load, replay, isDamaged } = server.storage ?? {};
  if (load) return withRole([`loaded ${bytes(load.done)} of ${bytes(load.total)}`, 'warn']);
  if (replay?.done) return withRole([`replayed ${count(replay.done)} of ${count(replay.total)} entries`, 'warn']);
  if (server.diagnosis) return withRole(describeCondition(server.diagnosis));
  if (server.problem) return withRole(server.isThere ? ['up, status unavailable', 'muted'] : ['unreachable', 'bad']);
  if (!server.ready) return withRole(['not ready', 'bad']);
  if (isDamaged) return withRole(['snapshot damaged', 'bad']);
  if (server.snapshotUnreadable) return withRole(['snapshot unreadable', 'bad']);
  return server.refusesGrowth ? withRole(['full', 'warn']) : [role, 'good'];
}

const serves = condition => condition.name === 'healthy' || condition.name === 'degraded';

function describeProblem(cause, className, advice) {
  const line = make('p');
  line.append(make('b', `${cause}.`, className), advice);
  return line;
}

function showProblems(servers, condition) {
  const lines = servers.flatMap(({ id, address, diagnosis, notReadyReason }) =>
    notReadyReason ? [describeProblem(`Server ${id} (${address}) waits for an operator`, 'bad', notReadyReason)]
      : diagnosis ? [describeProblem(`Server ${id} (${address}): ${diagnosis.cause}`, describeCondition(diagnosis)[1], diagnosis.advice)]
        : []);
  if (!serves(condition)) lines.unshift(describeProblem(condition.cause, 'bad', condition.advice));
  find('problems').replaceChildren(...lines);
  find('problems').hidden = lines.length === 0;
}

function showServers(servers, self) {
  const highestCommit = Math.max(0, ...servers.map(server => server.commit ?? 0));
  const body = servers.map((server, i) => {
    const name = make('td');
    name.append(make('span', '', `mark series-${i % COLORS}`), link(server, server.id === self));
    const cells = [name, make('td', ...describeRole(server))];
    if (server.problem) {
      const reason = make('td', server.problem, 'muted');
      reason.colSpan = 8;
      cells.push(reason);
    } else {
      const { rates } = server;
      cells.push(...[
        count(server.lag ?? highestCommit - server.commit), server.lease ? 'local' : 'via leader', count(server.clients),
        rates ? count(rates.commands) : '', bytes(server.data) + (server.dataMax ? ` of ${bytes(server.dataMax)}` : ''),
        bytes(server.process), rates ? `${Math.round(100 * rates.processor)} %` : '',
        `${bytes(server.disk.used)}, ${bytes(server.disk.free)} free`,
      ].map(text => make('td', text)));
      if (server.disk.isFull) cells.at(-1).className = 'bad';
    }
    return row(...cells);
  });
  fillTable('servers', body);
}

// Gives each cell its column's header, which a narrow screen shows beside it.
function fillTable(id, rows) {
  const headers = find(id).tHead.rows[0].cells;
  for (const line of rows) for (const cell of line.cells) cell.dataset.header = headers[cell.cellIndex].textContent;
  find(id).tBodies[0].replaceChildren(...rows);
}

function showTiering(servers) {
  const tiered = servers.filter(server => server.tiering);
  find('tiering-section').hidden = tiered.length === 0;
  fillTable('tiering', tiered.map(({ id, tiering, rates }) => {
    const { hitRate = null, reads = [] } = rates?.tiering ?? {};
    return row(
      tiering.isActive ? `${id}` : make('td', `${id} (not all servers have tiering)`, 'warn'), bytes(tiering.resident),
      bytes(tiering.required) + (tiering.memoryMax ? ` of ${bytes(tiering.memoryMax)}` : ''), count(tiering.coldValues),
      hitRate === null ? '' : `${(100 * hitRate).toFixed(1)} %`,
      reads.length ? `${[50, 99].map(percent => percentile([reads], percent).toFixed(2)).join(' / ')} ms` : '',
      tiering.damagedValues ? make('td', count(tiering.damagedValues), 'bad') : '0');
  }));
}

// Servers that are unreachable, or of an older release, report no storage.
function showStorage(servers) {
  fillTable('storage', servers.filter(server => server.storage).map(({ id, time, storage }) => {
    const { checkpoint, files, scrubTime, damagedFiles } = storage;
    const ago = then => `${duration(time - then)} ago`;
    const scrub = scrubTime ? ago(scrubTime) : 'none yet';
    return row(
      `${id}`, checkpoint.index ? `entry ${count(checkpoint.index)}${checkpoint.time ? `, ${ago(checkpoint.time)}` : ''}` : 'none',
      checkpoint.time ? `${bytes(checkpoint.written)} in ${checkpoint.duration.toFixed(1)} s, ${bytes(checkpoint.totalWritten)} total` : '',
      `${count(files.count)} (${bytes(files.size)})`, bytes(files.dead), bytes(storage.dirty), bytes(storage.reserve),
      damagedFiles ? make('td', `${scrub}; damaged files found: ${count(damagedFiles)}`, storage.isDamaged ? 'bad' : 'warn') : scrub);
  }));
}

function link(server, isSelf) {
  const text = `${server.id}  ${server.address}`;
  if (isSelf || !server.page) return make('span', text);
  const anchor = make('a', text);
  anchor.href = server.page;
  return anchor;
}

function showHealth(servers, condition) {
  const serving = servers.filter(server => server.ready || (server.isThere && !server.diagnosis)).length;
  const isSick = servers.some(server => server.diagnosis);
  const health = find('health');
  const name = condition.name.replace('_', ' ');
  health.textContent = serves(condition) ? `${condition.cause}.` : `Condition: ${name}.`;
  health.className = !serves(condition) ? 'bad' : condition.name === 'degraded' || isSick ? 'warn' : 'good';
  const leader = servers.find(server => server.state === 'leader');
  find('leader').textContent = leader
    ? `${ownShard === null ? '' : `This is shard ${ownShard}. `}`
      + `Server ${leader.id} is the leader (epoch ${leader.epoch}, for ${duration(leader.time - leader.epochSince)}, `
      + `since ${clock(leader.epochSince)}).${leader.leaderStandby ? " It is a standby until the singleton's server is healthy." : ''}`
    : 'There is no leader.';
  document.title = serves(condition) ? `AkkaKv: ${serving} of ${servers.length}` : `AkkaKv: ${name}`;
}

function showEvents(servers) {
  const all = servers.flatMap(server => (server.events ?? []).map(event => [...event, server.id]));
  all.sort((a, b) => b[0] - a[0]);
  find('events').tBodies[0].replaceChildren(...all.slice(0, 80).map(([time, level, text, id]) => row(
    make('span', clock(time), 'muted'), make('span', `server ${id}`, 'muted'),
    make('span', text, level === 'information' ? '' : level === 'warning' ? 'warn' : 'bad'))));
}

// --- Shards ---

// The shard of this server; null outside a deployment.
let ownShard = null;

function showShards(shards, note) {
  find('shards').tBodies[0].replaceChildren(...shards.map(shard => {
    const state = make('td', shard.state, !shard.ready ? 'bad' : shard.problem ? 'warn' : 'good');
    const slots = make('td', count(shard.slots));
    [state.title, slots.title] = [shard.problem ?? '', shard.ranges];
    return row(
      shard.id === ownShard ? `${shard.id} (this one)` : `${shard.id}`, state, slots,
      shard.keys === null ? '' : count(shard.keys), shard.data === null ? '' : bytes(shard.data), shard.leader ?? '');
  }));
  find('shards').hidden = shards.length === 0;
  find('moves').textContent = note ?? '';
}

// A shard that is down can delay the reply by many seconds, so the shards are polled apart from the servers.
async function pollShards() {
  if (ownShard !== null) {
    try {
      const response = await fetch('shards');
      const { shards, note } = await response.json();
      showShards(shards, note);
    } catch {
      showShards([], 'The state of the shards is unavailable.');
    }
    find('deployment').hidden = false;
    find('keys-title').textContent = `Keys of shard ${ownShard}`;
  }
  setTimeout(pollShards, 1000);
}

// --- Charts ---

// Draws one line for each series, captioned with the current value and the maximum.
function chart(title, unit, series, now, names = []) {
  const history = chartHistory[title] ??= [];
  history.push(series);
  if (history.length > POINTS) history.shift();
  const top = Math.max(...history.flat().map(value => value ?? 0));
  const caption = make('figcaption', title);
  const legend = make('span');
  names.forEach((name, i) => legend.append(make('span', '', `mark series-${i}`), `${name} `));
  caption.append(legend, make('b', now === null ? '' : unit(now)));
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  svg.setAttribute('viewBox', `0 0 ${POINTS - 1} 40`);
  svg.setAttribute('preserveAspectRatio', 'none');
  series.forEach((_, i) => {
    const points = history.map((values, x) => [x + POINTS - history.length, values[i] ?? null]).filter(([, y]) => y !== null);
    const line = document.createElementNS('http://www.w3.org/2000/svg', 'polyline');
    line.setAttribute('points', points.map(([x, y]) => `${x},${(39 - 37 * y / (top || 1)).toFixed(2)}`).join(' '));
    line.setAttribute('class', `series-${i % COLORS}`);
    svg.append(line);
  });
  const figure = make('figure');
  figure.append(caption, svg, make('small', top > 0 ? `max ${unit(top)}` : ' '));
  return figure;
}

function showCharts(servers) {
  const known = servers.map(server => server.rates).filter(Boolean);
  const time = value => `${value < 10 ? value.toFixed(2) : Math.round(value)} ms`;
  const times = kind => [50, 99].map(percent => percentile(known.map(rate => rate[kind]), percent));
  const [reads, writes] = [times('reads'), times('writes')];
  const each = metric => servers.map(server => server.rates?.[metric] ?? null);
  const [commands, syncs] = [each('commands'), each('sync')];
  find('charts').replaceChildren(
    chart('Commands/s', count, commands, commands.reduce((sum, value) => sum + value, 0)),
    chart('Read latency', time, reads, reads[1], ['p50', 'p99']),
    chart('Write latency', time, writes, writes[1], ['p50', 'p99']),
    chart('Fsync latency', time, syncs, syncs.some(Boolean) ? Math.max(...syncs) : null));
}

// The other servers' pages, which are offered as links if this server stops responding.
let otherServers = [];

async function poll() {
  try {
    const response = await fetch('cluster', { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(`status ${response.status}`);
    const { self, servers, condition } = await response.json();
    for (const server of servers) server.rates = server.problem ? null : rates(server);
    const ownCluster = servers.find(server => server.id === self)?.cluster;
    for (const server of servers) server.isForeign = Boolean(ownCluster && server.cluster && server.cluster !== ownCluster);
    const members = servers.filter(server => !server.isForeign);
    for (const server of members) server.diagnosis = diagnose(server, members);
    otherServers = servers.filter(server => server.id !== self && server.page);
    ownShard = servers.find(server => server.id === self)?.shard ?? null;
    showHealth(members, condition);
    showProblems(servers, condition);
    showServers(servers, self);
    showCharts(servers);
    showStorage(servers);
    showTiering(servers);
    showEvents(servers);
  } catch {
    find('health').className = 'bad';
    find('health').textContent = 'This server is not responding.';
    find('leader').replaceChildren('Try server ', ...otherServers.flatMap((server, i) => [i ? ' or ' : '', link(server)]));
    document.title = 'AkkaKv: not responding';
  }
  setTimeout(poll, 1000);
}

// --- Key browser. Strings travel as Latin-1: each character stands for one byte. ---

const strict = new TextDecoder('utf-8', { fatal: true });
const toBytes = text => String.fromCharCode(...new TextEncoder().encode(text));

function toDisplayText(raw) {
  const data = Uint8Array.from(raw, character => character.charCodeAt(0));
  try {
    return strict.decode(data).replace(/[\x00-\x08\x0b-\x1f\x7f]/g, hex);
  } catch {
    return raw.replace(/[^\x20-\x7e]/g, hex);
  }
}

const hex = character => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;

// A slot may move to another shard after SCAN has returned its keys.
const hasMoved = reply => reply?.error?.startsWith('MOVED ');

async function request(content) {
  const response = await fetch('keys', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(content),
  });
  const body = await response.json();
  if (!response.ok) throw new Error(body.problem);
  return body;
}

async function post(content) {
  const body = await request({ database, ...content });
  const refused = body.find(reply => reply?.error && !hasMoved(reply));
  if (refused) throw new Error(refused.error);
  return body;
}

const send = (...commands) => post({ commands });

let database = 0;
let pattern = '*';
let cursor = '0';

async function reportErrors(work) {
  try {
    find('message').textContent = '';
    await work();
  } catch (error) {
    find('message').textContent = error.message;
  }
}

async function showKeys() {
  const names = [];
  do {
    const [[next, batch]] = await send(['SCAN', cursor, 'MATCH', pattern, 'COUNT', '1000']);
    cursor = next;
    names.push(...batch);
  } while (cursor !== '0' && names.length < 50);
  for (let i = 0; i < names.length; i += 100) {
    const batch = names.slice(i, i + 100);
    const details = await send(...batch.flatMap(name => [['TYPE', name], ['PTTL', name]]));
    find('keys').tBodies[0].append(...batch.flatMap((name, index) => {
      const [type, ttl] = [details[2 * index], details[2 * index + 1]];
      if (hasMoved(type)) return [];
      const button = make('button', toDisplayText(name) || '(empty)');
      button.addEventListener('click', () => {
        document.querySelector('#keys [aria-current]')?.removeAttribute('aria-current');
        button.setAttribute('aria-current', 'true');
        reportErrors(() => showValue(name, type));
      });
      return row(button, make('span', type, 'muted'), make('span', ttl > 0 ? `TTL ${duration(ttl)}` : '', 'muted'));
    }));
  }
  find('more').hidden = cursor === '0';
  if (!find('keys').tBodies[0].rows.length) find('message').textContent = 'No keys match.';
}

const pairs = list => Array.from({ length: list.length / 2 }, (_, i) => [list[2 * i], list[2 * i + 1]]);

// For each type: the command for its length, the command for its first elements, a conversion to table rows, and the unit.
const readers = {
  string: key => [['STRLEN', key], ['GETRANGE', key, '0', '16383'], text => [[text]], 'bytes'],
  list: key => [['LLEN', key], ['LRANGE', key, '0', '99'], items => items.map((item, i) => [`${i}`, item]), 'elements'],
  set: key => [['SCARD', key], ['SSCAN', key, '0', 'COUNT', '100'], ([, items]) => items.map(item => [item]), 'members'],
  zset: key => [['ZCARD', key], ['ZRANGE', key, '0', '99', 'WITHSCORES'],
    items => items.map(item => [`${item[1]}`, item[0]]), 'members, by score'],
  hash: key => [['HLEN', key], ['HSCAN', key, '0', 'COUNT', '100'], ([, items]) => pairs(items), 'fields'],
  stream: key => [['XLEN', key], ['XREVRANGE', key, '+', '-', 'COUNT', '100'],
    items => items.map(([id, fields]) => [id, pairs(fields).map(pair => pair.join(' ')).join('\n')]), 'entries, newest first'],
  trietype0: key => [['FT.SUGLEN', key], ['FT.SUGGET', key, '', 'MAX', '100'],
    items => items.map(item => [item]), 'suggestions, best first'],
  vectorset: key => [['VCARD', key], ['VRANGE', key, '-', '+', '100'], items => items.map(item => [item]), 'elements, by name'],
};

// The longest list of a top-k sketch that is shown. TOPK.LIST always returns the whole list.
const TOP_ITEMS = 1000;

// For each filter and sketch: its name, and the prefix of its commands.
const sketches = {
  'MBbloom--': ['Bloom filter', 'BF'],
  'MBbloomCF': ['cuckoo filter', 'CF'],
  'CMSk-TYPE': ['count-min sketch', 'CMS'],
  'TopK-TYPE': ['top-k sketch', 'TOPK'],
  'TDIS-TYPE': ['t-digest', 'TDIGEST'],
};

const note = text => make('p', text, 'muted');

function tableOf(rows) {
  const table = make('table');
  table.createTBody().append(...rows.map(cells => row(...cells.map(cell => toDisplayText(`${cell ?? 'none'}`)))));
  return table;
}

// Sends a request about one key.
async function read(content) {
  const replies = await post(content);
  if (replies.some(hasMoved)) throw new Error('The key has moved to another shard.');
  return replies;
}

async function describeElements(key, type) {
  const [length, first, toRows, unit] = readers[type](key);
  const [size, content] = await read({ commands: [length, first] });
  return [note(`${toDisplayText(key)}: ${count(size)} ${unit}`), tableOf(toRows(content))];
}

async function describeSketch(key, type) {
  const [name, prefix] = sketches[type];
  const ask = async (command, ...rest) => (await read({ commands: [[`${prefix}.${command}`, key, ...rest]] }))[0];
  const info = pairs(await ask('INFO'));
  const parts = [note(`${toDisplayText(key)}: ${name}`), tableOf(info)];
  if (prefix === 'TOPK' && Object.fromEntries(info).k > TOP_ITEMS) {
    parts.push(note(`A list of more than ${count(TOP_ITEMS)} items is not shown. Read it with TOPK.LIST.`));
  } else if (prefix === 'TOPK') {
    parts.push(note('The most frequent items, with their counts'), tableOf(pairs(await ask('LIST', 'WITHCOUNT'))));
  } else if (prefix === 'TDIGEST') {
    const quantiles = ['0', '0.5', '0.9', '0.99', '0.999', '1'];
    const values = await ask('QUANTILE', ...quantiles);
    parts.push(note('Quantiles'), tableOf(quantiles.map((quantile, i) => [quantile, values[i]])));
  }
  return parts;
}

// Returns a value of a document with a page of its children. Names and scalars are JSON text, which is shown without parsing it.
async function outline(key, path, from) {
  const [value] = await read({ document: { key, path, from } });
  if (!value) throw new Error('The value no longer exists.');
  return value;
}

const shortened = (text, size) => toDisplayText(text) + (size ? `... (${bytes(size)})` : '');

const sizeOf = ({ type, count: size }) =>
  type === 'object' ? `{${count(size)} member${size === 1 ? '' : 's'}}` : `[${count(size)} element${size === 1 ? '' : 's'}]`;

// Returns the element for one value of a document. A container loads its children when it is opened.
function branch(key, path, value) {
  const name = make('span', `${value.name ? shortened(value.name, value.nameBytes) : path.at(-1) ?? '$'}: `, 'name');
  const content = 'text' in value ? make('span', shortened(value.text, value.textBytes), value.type) : make('span', sizeOf(value), 'muted');

  // A truncated name does not identify its member.
  const opens = value.count > 0 && !value.nameBytes;
  const line = make(opens ? 'summary' : 'div');
  line.append(name, content);
  if (!opens) return line;

  const [details, children] = [make('details'), make('div', '', 'children')];
  const showPage = async from => {
    const page = await outline(key, path, from);
    if ('text' in page) {
      details.replaceWith(branch(key, path, page));
      return;
    }
    content.textContent = sizeOf(page);
    children.replaceChildren(...page.children.map((child, i) => branch(key, [...path, child.name ?? from + i], child)));
    if (page.children.length < page.count) children.prepend(pager(from, page, showPage));
  };
  details.append(line, children);
  details.addEventListener('toggle', () => details.open ? reportErrors(() => showPage(0)) : children.replaceChildren());
  details.open = path.length === 0;
  return details;
}

// The number of children in a page of an outline.
const PAGE = 100;

// Returns the controls that replace the children of a container with another page, so that the tree stays small.
function pager(from, page, showPage) {
  const go = position => reportErrors(() => showPage(Math.max(0, Math.min(position, page.count - 1))));
  const button = (text, position, isEnabled) =>
    Object.assign(make('button', text), { type: 'button', disabled: !isEnabled, onclick: () => go(position) });
  const start = Object.assign(make('input'), { type: 'number', min: 0, value: from, ariaLabel: 'First position' });
  const form = make('form', '', 'muted');
  form.append(button('Previous', from - PAGE, from > 0), 'from', start, button('Next', from + PAGE, from + PAGE < page.count));
  form.addEventListener('submit', event => {
    event.preventDefault();
    go(Number(start.value));
  });
  return form;
}

async function describeDocument(key) {
  const tree = make('div', '', 'tree');
  tree.append(branch(key, [], await outline(key, [], 0)));
  return [note(`${toDisplayText(key)}: JSON document`), tree];
}

// Each key gets a panel of its own, so that a late reply cannot replace the value of another key.
async function showValue(key, type) {
  const panel = make('div');
  find('value').replaceChildren(panel);
  const describe = type === 'ReJSON-RL' ? describeDocument : sketches[type] ? describeSketch : readers[type] ? describeElements : null;
  panel.append(...describe ? await describe(key, type) : [note('The key no longer exists.')]);
}

find('search').addEventListener('submit', event => {
  event.preventDefault();
  const form = new FormData(event.target);
  [database, pattern, cursor] = [Number(form.get('database')), toBytes(form.get('pattern') || '*'), '0'];
  find('keys').tBodies[0].replaceChildren();
  find('value').replaceChildren();
  reportErrors(showKeys);
});
find('more').addEventListener('click', () => reportErrors(showKeys));

poll();
pollShards();
