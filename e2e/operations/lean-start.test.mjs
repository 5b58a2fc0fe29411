/** A server keeps all code that it has loaded: what most nodes never use is loaded when it is needed. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../cluster.mjs';
import { serverCommand } from '../program.mjs';

/** By a text that their code has. */
const LATE = {
  'the parser of YAML': 'YAMLParseError',
  'the library for JWTs': 'ERR_JOSE_GENERIC',
  'the library for archives': 'Invalid tar header',
  'the other commands': 'Invalid flags before the subcommand',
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
    cluster = await Cluster.start({ nodes: 1, command });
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
});
