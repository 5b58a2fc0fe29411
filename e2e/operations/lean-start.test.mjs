/** A server keeps all code that it has loaded: what most nodes never use is loaded when it is needed. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, cleanEnvironment } from '../harness/cluster.mjs';
import { Hopeless, coffer, eventually, freePort, root, serverCommand } from '../harness/program.mjs';

/** By a text that their code has. */
const LATE = {
  'the parser of YAML': 'YAMLParseError',
  'the library for JWTs': 'ERR_JOSE_GENERIC',
  'the library for archives': 'Invalid tar header',
  'the client of MongoDB': 'MongoServerSelectionError',
  'the client of SQL Server': 'SentTLSSSLNegotiation',
  'the other commands': 'Invalid flags before the subcommand',
  'the library for gRPC': 'grpc.max_receive_message_length',
  'the host of external plugins': 'before its handshake',
};

const noting = (list) => `
  require('node:module').registerHooks({
    load(url, context, next) {
      if (url.startsWith('file:')) require('node:fs').appendFileSync(${JSON.stringify(list)}, url + '\\n');
      return next(url, context);
    },
  });`;

describe('a node that has only been unsealed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-start-'));
  const [hook, list] = [join(folder, 'hook.cjs'), join(folder, 'loaded')];
  const hasLoaded = (text) =>
    readFileSync(list, 'utf8')
      .trim()
      .split('\n')
      .some((url) => readFileSync(new URL(url), 'utf8').includes(text));
  let cluster;

  before(async () => {
    writeFileSync(hook, noting(list));
    const command = ['env', `COFFER_NODE_OPTIONS=--require ${hook}`, ...serverCommand()];
    cluster = await Cluster.start({ nodes: 1, command, settings: `plugin_directory = "${folder}"\n` });
  });
  after(async () => {
    await cluster?.stop();
    rmSync(folder, { recursive: true });
  });

  for (const [name, text] of Object.entries(LATE)) it(`has not loaded ${name}`, () => assert.ok(!hasLoaded(text)));

  it('loads the library for archives with its first snapshot', async () => {
    const headers = { 'x-vault-token': cluster.token };
    const answer = await fetch(`${cluster.nodes[0].url}/v1/sys/storage/raft/snapshot`, { headers });
    await answer.arrayBuffer();
    assert.deepEqual([answer.status, hasLoaded(LATE['the library for archives'])], [200, true]);
  });

  it('loads gRPC and the host with its first external plugin', async () => {
    const loaded = () => [LATE['the library for gRPC'], LATE['the host of external plugins']].map(hasLoaded);
    await cluster.must('POST', 'sys/mounts/db', { type: 'database' });
    for (const path of ['sys/plugins/catalog', 'sys/internal/specs/openapi']) await cluster.must('GET', path);
    assert.deepEqual(loaded(), [false, false]);
    writeFileSync(join(folder, 'plugin'), '#!/bin/sh\n', { mode: 0o755 });
    await cluster.must('POST', 'sys/plugins/catalog/secret/app', { command: 'plugin', sha256: 'ab'.repeat(32) });
    assert.deepEqual(loaded(), [true, true]);
  });
});

describe('large libraries, which block the event loop while they load', () => {
  const files = globSync(join(root, 'apps/cli/dist/bundle/*.mjs'));
  const bundle = files.map((file) => readFileSync(file, 'utf8').replaceAll('\\\n', '')).join('\n');

  it('are in the bundle', () => {
    assert.equal(bundle.match(/(from|import\()\s*"(@aws-sdk\/|@kubernetes\/|jose)[^"]*"/g), null);
  });

  it('lack the EC2 operations that Coffer does not call', () => {
    const schemas = ['DescribeInstancesResult', 'CreateTransitGatewayResult'];
    assert.deepEqual(
      schemas.map((name) => bundle.includes(name)),
      [true, false],
    );
  });
});

it('a server outlives the reader of its output', async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const flags = ['-dev', '-dev-no-store-token', '-dev-root-token-id=root', `-dev-listen-address=${address}`];
  const server = spawn(coffer, ['server', ...flags], { env: cleanEnvironment() });
  const ended = once(server, 'exit');
  for (const stream of [server.stdout, server.stderr]) stream.destroy();
  try {
    // The banner follows this mount.
    await eventually('the server has its store', async () => {
      if (server.exitCode !== null) throw new Hopeless(`it ended with ${server.exitCode}`);
      return (await call(`http://${address}`, 'GET', 'secret/config', { token: 'root' })).status === 200;
    });
  } finally {
    server.kill();
  }
  assert.deepEqual(await ended, [0, null]);
});

it('a shell that asks how a line goes on starts no server', () => {
  const env = { ...cleanEnvironment(), COMP_LINE: 'coffer serv' };
  const { status, stdout } = spawnSync(coffer, ['server'], { env, encoding: 'utf8' });
  assert.deepEqual([status, stdout], [0, 'server\n']);
});
