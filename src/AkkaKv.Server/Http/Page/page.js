// Shows the servers once a second, and the keys when somebody asks for them. Whatever a server or a key says is text, never markup.
'use strict';

const POINTS = 120;
const find = id => document.getElementById(id);
const count = number => Math.round(number).toLocaleString('en');
const clock = time => new Date(time).toLocaleTimeString('en-GB');

function bytes(size) {
  let unit = 0;
  for (; size >= 1024 && unit < 4; unit++) size /= 1024;
  return `${size < 10 && unit ? size.toFixed(1) : Math.round(size)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

function span(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

function make(tag, text, look) {
  const element = document.createElement(tag);
  if (text !== undefined) element.textContent = text;
  if (look) element.className = look;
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

// --- The servers ---

const last = new Map();
const lines = {};

// What happened since the last look, in a second.
function rates(server) {
  const before = last.get(server.id);
  last.set(server.id, server);
  if (!before || before.started !== server.started || before.time >= server.time) return null;
  const seconds = (server.time - before.time) / 1000;
  const [reads, writes] = [newTimes(before.reads, server.reads), newTimes(before.writes, server.writes)];
  return {
    commands: Math.max(0, server.commands - before.commands) / seconds,
    processor: (server.processor - before.processor) / seconds,
    reads,
    writes,
    sync: server.syncs > before.syncs ? 1000 * (server.syncTime - before.syncTime) / (server.syncs - before.syncs) : null,
  };
}

// Both are nanoseconds and numbers in turn; what is left is what came in between.
function newTimes(before, now) {
  const old = new Map();
  for (let i = 0; i < before.length; i += 2) old.set(before[i], before[i + 1]);
  const times = [];
  for (let i = 0; i < now.length; i += 2) {
    const more = now[i + 1] - (old.get(now[i]) ?? 0);
    if (more > 0) times.push([now[i], more]);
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

function showServers(servers, self) {
  const heads = [...document.querySelectorAll('#servers th')].map(head => head.textContent);
  const furthest = Math.max(0, ...servers.map(server => server.commit ?? 0));
  const body = servers.map((server, i) => {
    const name = make('td');
    name.append(make('span', '', `mark line-${i}`), link(server, server.id === self));
    const state = server.isThere ? ['there, with no page for this one', 'quiet'] : server.problem ? ['silent', 'bad']
      : server.divergence && server.divergence !== 'none' ? [`${server.state}, diverged`, 'bad']
      : server.checksumDisputed ? [`${server.state}, data disputed`, 'bad'] : !server.ready ? [`${server.state}, does not serve`, 'bad']
      : server.refusesGrowth ? [`${server.state}, full`, 'warn'] : [server.state, 'good'];
    const cells = [name, make('td', state[0], state[1])];
    if (server.problem) {
      const why = make('td', server.problem, 'quiet');
      why.colSpan = 8;
      cells.push(why);
    } else {
      const { rates } = server;
      cells.push(...[
        count(furthest - server.commit), server.lease ? 'own memory' : 'ask the leader', count(server.clients),
        rates ? count(rates.commands) : '', bytes(server.data) + (server.dataMax ? ` of ${bytes(server.dataMax)}` : ''),
        bytes(server.process), rates ? `${Math.round(100 * rates.processor)} %` : '',
        `${bytes(server.disk.used)}, ${bytes(server.disk.free)} free`,
      ].map(text => make('td', text)));
      if (server.disk.isFull) cells.at(-1).className = 'bad';
    }
    cells.forEach((cell, place) => { cell.dataset.head = heads[place]; });
    return row(...cells);
  });
  document.querySelector('#servers tbody').replaceChildren(...body);
}

function link(server, isSelf) {
  const text = `${server.id}  ${server.address}`;
  if (isSelf || !server.page) return make('span', text);
  const anchor = make('a', text);
  anchor.href = server.page;
  return anchor;
}

function showVerdict(servers) {
  const serving = servers.filter(server => server.ready || server.isThere).length;
  const isFull = servers.some(server => server.refusesGrowth);
  const verdict = find('verdict');
  verdict.textContent = serving === 0 ? 'No server serves.'
    : serving < servers.length ? `${serving} of ${servers.length} servers serve.`
      : isFull ? 'All servers serve; there is no room for more data.' : 'All servers serve reads and writes.';
  verdict.className = serving === 0 ? 'bad' : serving < servers.length || isFull ? 'warn' : 'good';
  const leader = servers.find(server => server.state === 'leader');
  find('leader').textContent = leader
    ? `Server ${leader.id} leads since ${clock(leader.epochSince)} (${span(leader.time - leader.epochSince)}).` : 'Nobody leads.';
  document.title = `AkkaKv: ${serving} of ${servers.length}`;
}

function showEvents(servers) {
  const all = servers.flatMap(server => (server.events ?? []).map(event => [...event, server.id]));
  all.sort((a, b) => b[0] - a[0]);
  find('events').tBodies[0].replaceChildren(...all.slice(0, 80).map(([time, level, text, id]) => row(
    make('span', clock(time), 'quiet'), make('span', `server ${id}`, 'quiet'),
    make('span', text, level === 'information' ? '' : level === 'warning' ? 'warn' : 'bad'))));
}

// --- The charts ---

// A line for each of the series, and in words what is the case now and at most.
function chart(title, unit, series, now, names = []) {
  const history = lines[title] ??= [];
  history.push(series);
  if (history.length > POINTS) history.shift();
  const top = Math.max(...history.flat().map(value => value ?? 0));
  const caption = make('figcaption', title);
  const legend = make('span');
  names.forEach((name, i) => legend.append(make('span', '', `mark line-${i}`), `${name} `));
  caption.append(legend, make('b', now === null ? '' : unit(now)));
  const picture = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  picture.setAttribute('viewBox', `0 0 ${POINTS - 1} 40`);
  picture.setAttribute('preserveAspectRatio', 'none');
  series.forEach((_, i) => {
    const points = history.map((values, x) => [x + POINTS - history.length, values[i]]).filter(([, y]) => y !== null);
    const line = document.createElementNS('http://www.w3.org/2000/svg', 'polyline');
    line.setAttribute('points', points.map(([x, y]) => `${x},${(39 - 37 * y / (top || 1)).toFixed(2)}`).join(' '));
    line.setAttribute('class', `line-${i}`);
    picture.append(line);
  });
  const figure = make('figure');
  figure.append(caption, picture, make('small', top > 0 ? `${unit(top)} at most` : ' '));
  return figure;
}

function showCharts(servers) {
  const known = servers.map(server => server.rates).filter(Boolean);
  const time = value => `${value < 10 ? value.toFixed(2) : Math.round(value)} ms`;
  const times = kind => [50, 99].map(percent => percentile(known.map(rate => rate[kind]), percent));
  const [reads, writes] = [times('reads'), times('writes')];
  const each = figure => servers.map(server => server.rates?.[figure] ?? null);
  const [commands, syncs] = [each('commands'), each('sync')];
  find('charts').replaceChildren(
    chart('Commands a second', count, commands, commands.reduce((sum, value) => sum + value, 0)),
    chart('Reads', time, reads, reads[1], ['half', '99 %']),
    chart('Writes', time, writes, writes[1], ['half', '99 %']),
    chart('Disk', time, syncs, syncs.some(Boolean) ? Math.max(...syncs) : null));
}

let known = [];

async function look() {
  try {
    const response = await fetch('cluster', { signal: AbortSignal.timeout(2000) });
    if (!response.ok) throw new Error(`status ${response.status}`);
    const { self, servers } = await response.json();
    for (const server of servers) server.rates = server.problem ? null : rates(server);
    known = servers.filter(server => server.id !== self && server.page);
    showVerdict(servers);
    showServers(servers, self);
    showCharts(servers);
    showEvents(servers);
  } catch {
    find('verdict').className = 'bad';
    find('verdict').textContent = 'The server of this page does not answer.';
    find('leader').replaceChildren('Go on at ', ...known.flatMap((server, i) => [i ? ' or ' : '', link(server)]));
    document.title = 'AkkaKv: no answer';
  }
  setTimeout(look, 1000);
}

// --- The keys. Strings come and go as bytes, each as the character of its number. ---

const strict = new TextDecoder('utf-8', { fatal: true });
const toBytes = text => String.fromCharCode(...new TextEncoder().encode(text));

function shown(raw) {
  const octets = Uint8Array.from(raw, character => character.charCodeAt(0));
  try {
    return strict.decode(octets).replace(/[\x00-\x08\x0b-\x1f\x7f]/g, hex);
  } catch {
    return raw.replace(/[^\x20-\x7e]/g, hex);
  }
}

const hex = character => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;

async function ask(...commands) {
  const response = await fetch('keys', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ database, commands }),
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.problem);
  const refused = answer.find(reply => reply?.error);
  if (refused) throw new Error(refused.error);
  return answer;
}

let database = 0;
let pattern = '*';
let cursor = '0';

async function told(work) {
  try {
    find('told').textContent = '';
    await work();
  } catch (problem) {
    find('told').textContent = problem.message;
  }
}

async function showKeys() {
  const names = [];
  do {
    const [[next, some]] = await ask(['SCAN', cursor, 'MATCH', pattern, 'COUNT', '1000']);
    cursor = next;
    names.push(...some);
  } while (cursor !== '0' && names.length < 50);
  for (let i = 0; i < names.length; i += 100) {
    const some = names.slice(i, i + 100);
    const facts = await ask(...some.flatMap(name => [['TYPE', name], ['PTTL', name]]));
    find('keys').tBodies[0].append(...some.map((name, place) => {
      const [type, left] = [facts[2 * place], facts[2 * place + 1]];
      const button = make('button', shown(name) || '(empty)');
      button.addEventListener('click', () => {
        document.querySelector('#keys [aria-current]')?.removeAttribute('aria-current');
        button.setAttribute('aria-current', 'true');
        told(() => showValue(name, type));
      });
      return row(button, make('span', type, 'quiet'), make('span', left > 0 ? `${span(left)} left` : '', 'quiet'));
    }));
  }
  find('more').hidden = cursor === '0';
  if (!find('keys').tBodies[0].rows.length) find('told').textContent = 'No key is like that.';
}

const pairs = list => Array.from({ length: list.length / 2 }, (_, i) => [list[2 * i], list[2 * i + 1]]);

// How long a value of each type is, and the first hundred or so of it as rows.
const readers = {
  string: key => [['STRLEN', key], ['GETRANGE', key, '0', '16383'], text => [[text]], 'bytes'],
  list: key => [['LLEN', key], ['LRANGE', key, '0', '99'], items => items.map((item, i) => [`${i}`, item]), 'elements'],
  set: key => [['SCARD', key], ['SSCAN', key, '0', 'COUNT', '100'], ([, items]) => items.map(item => [item]), 'members'],
  zset: key => [['ZCARD', key], ['ZRANGE', key, '0', '99', 'WITHSCORES'],
    items => items.map(item => [`${item[1]}`, item[0]]), 'members, by their scores'],
  hash: key => [['HLEN', key], ['HSCAN', key, '0', 'COUNT', '100'], ([, items]) => pairs(items), 'fields'],
  stream: key => [['XLEN', key], ['XREVRANGE', key, '+', '-', 'COUNT', '100'],
    items => items.map(([id, fields]) => [id, pairs(fields).map(pair => pair.join(' ')).join('\n')]), 'entries, the latest first'],
};

async function showValue(key, type) {
  const place = find('value');
  if (!readers[type]) {
    place.replaceChildren(make('p', 'It is gone.', 'quiet'));
    return;
  }
  const [length, read, toRows, unit] = readers[type](key);
  const [size, content] = await ask(length, read);
  const table = make('table');
  const body = make('tbody');
  body.append(...toRows(content).map(cells => row(...cells.map(cell => shown(cell)))));
  table.append(body);
  place.replaceChildren(make('p', `${shown(key)}: ${count(size)} ${unit}`, 'quiet'), table);
}

find('search').addEventListener('submit', event => {
  event.preventDefault();
  const form = new FormData(event.target);
  [database, pattern, cursor] = [Number(form.get('database')), toBytes(form.get('pattern') || '*'), '0'];
  find('keys').tBodies[0].replaceChildren();
  find('value').replaceChildren();
  told(showKeys);
});
find('more').addEventListener('click', () => told(showKeys));

look();
