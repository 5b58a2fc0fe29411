/** Scripts use a development server as soon as its port is open, or `sys/health` returns 200. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, freePort, serverCommand } from '../harness/program.mjs';

const POLL_MS = 1;
let home, address, servers;

beforeEach(async () => {
  [home, address, servers] = [mkdtempSync(join(tmpdir(), 'coffer-dev-start-')), `127.0.0.1:${await freePort()}`, []];
});
afterEach(async () => {
  await Promise.all(servers.map((server) => server.end()));
  rmSync(home, { recursive: true });
});

function start(token, ...flags) {
  const command = [...serverCommand(), '-dev', `-dev-root-token-id=${token}`, `-dev-listen-address=${address}`];
  servers.push(new ServerProcess([...command, ...flags], join(home, `${token}.log`), { HOME: home }));
  return servers.at(-1);
}

const get = (path) => call(`http://${address}`, 'GET', path, { token: 'root' });
const firstResponse = (path) => eventually('a response', () => get(path), undefined, POLL_MS);
const storedToken = () => readFileSync(join(home, '.vault-token'), 'utf8');

for (const storage of ['memory', 'disk'])
  it(`has its root token and secret/ at its first response, with data in ${storage}`, async () => {
    start('root', ...(storage === 'disk' ? [`-dev-data=${join(home, 'data')}`] : []));
    assert.equal((await firstResponse('secret/config')).status, 200);
    assert.equal(storedToken(), 'root');
  });

it('is healthy only when its initialize requests have run', async () => {
  const mount = (type) =>
    `request "${type}" { operation = "update" path = "sys/mounts/${type}" data = { type = "${type}" } }`;
  const config = join(home, 'initialize.hcl');
  writeFileSync(config, `initialize "mounts" {\n${['pki', 'ssh', 'totp', 'transit'].map(mount).join('\n')}\n}`);
  start('root', `-config=${config}`);
  await eventually('it is healthy', async () => (await get('sys/health')).status === 200, undefined, POLL_MS);
  assert.equal((await get('sys/mounts/transit')).status, 200);
});

it('exits if its port is in use, and keeps the stored token', async () => {
  start('root');
  await firstResponse('sys/health');
  const second = start('second');
  await eventually('the second server exits', () => !second.alive);
  assert.match(second.log, /in use/);
  assert.deepEqual([await second.end(), storedToken()], [1, 'root']);
});
