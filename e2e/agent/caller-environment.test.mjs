/** Users' programs get the environment that Coffer was called with, not the one that it hardens for itself. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

const folder = mkdtempSync(join(tmpdir(), 'coffer-caller-'));
const BASE = { PATH: process.env.PATH, HOME: folder };
const CHANGED_BY_LAUNCHER = {
  NODE_OPTIONS: '--max-old-space-size=4096 --title="a b"',
  NODE_PATH: "/it's\n$(here)",
  NODE_DEBUG: 'http',
  NODE_DEBUG_NATIVE: '',
  NODE_TLS_REJECT_UNAUTHORIZED: '0',
  NODE_COMPILE_CACHE: join(folder, 'cache'),
  CDPATH: '/srv',
  root: 'mine',
  node: 'mine',
};
const CHANGED_BY_SHELL = { 'spring.profiles.active': 'dev', 'my-name': 'é=1', IFS: ':', PWD: '/nowhere' };

let server;
before(async () => {
  server = await startDevServer();
  await call(server.url, 'PUT', 'secret/data/app', { token: 'root', body: { data: { key: 'value' } } });
  writeFileSync(join(folder, 'token'), 'root');
});
after(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true });
});

const parse = (text) => Object.fromEntries([...text.matchAll(/([^=]+)=([^\0]*)\0/g)].map((match) => match.slice(1)));

/** @returns {string} a file of /proc/self, as the agent's child reads it */
function readInChild(file, env) {
  const [config, output] = [join(folder, 'agent.hcl'), join(folder, 'output')];
  rmSync(output, { force: true });
  writeFileSync(
    config,
    `vault { address = "${server.url}" }
auto_auth {
  method "token_file" { config = { token_file_path = "${folder}/token" } }
}
env_template "KEY" { contents = "{{ with secret \\"secret/data/app\\" }}{{ .Data.data.key }}{{ end }}" }
exec { command = ["cp", "/proc/self/${file}", "${output}"] }`,
  );
  const { status, stderr } = spawnSync(coffer, ['agent', `-config=${config}`], { env, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  assert.doesNotMatch(stderr, /HTTP \d+:/, 'the agent itself obeyed NODE_DEBUG');
  return readFileSync(output, 'utf8');
}

it("adds only the secrets to the environment of the agent's child", () => {
  const all = { ...BASE, ...CHANGED_BY_LAUNCHER, ...CHANGED_BY_SHELL };
  for (const env of [BASE, all, { ...BASE, COFFER_NODE_OPTIONS: '--no-warnings' }])
    assert.deepEqual(parse(readInChild('environ', env)), { ...env, KEY: 'value' });
});

it('restores its own changes in an environment that is too large to copy', () => {
  const env = { ...BASE, ...CHANGED_BY_LAUNCHER, PWD: process.cwd(), LARGE: 'x'.repeat(120_000) };
  assert.deepEqual(parse(readInChild('environ', env)), { ...env, KEY: 'value' });
});

it('leaves the child its umask and its hard limit for core dumps', () => {
  for (const [file, pattern] of Object.entries({ status: /Umask:\s+(\d+)/, limits: /core file size +\S+ +(\S+)/ }))
    assert.equal(pattern.exec(readInChild(file, BASE))[1], pattern.exec(readFileSync(`/proc/self/${file}`, 'utf8'))[1]);
});

it("gives a token helper the caller's environment", () => {
  const [helper, config, output] = ['helper', 'cli.hcl', 'helper.env'].map((name) => join(folder, name));
  writeFileSync(helper, `#!/bin/sh\ncat /proc/self/environ >${output}\nprintf root\n`, { mode: 0o755 });
  writeFileSync(config, `token_helper = "${helper}"`);
  const env = {
    ...BASE,
    ...CHANGED_BY_LAUNCHER,
    PWD: process.cwd(),
    VAULT_ADDR: server.url,
    VAULT_CONFIG_PATH: config,
  };
  assert.equal(spawnSync(coffer, ['token', 'lookup'], { env }).status, 0);
  assert.deepEqual(parse(readFileSync(output, 'utf8')), env);
});
