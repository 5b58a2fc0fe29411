#!/usr/bin/env node
/**
 * `node e2e/bench/leaks.mjs [secrets]`: how long a clean `git commit` takes with the manual's hook and 1,000 readable secrets, on one
 * node with a file audit device. The commits change ten files of 20 KB, and then one of 1 MB. Needs Git.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { shell } from '../harness/printed-examples.mjs';
import { root } from '../harness/program.mjs';

const SECRETS = Number(process.argv[2] ?? 1000);
const ROUNDS = 9;
const AT_ONCE = 32;
const randomValue = () => randomBytes(18).toString('base64url');

/** @returns {Promise<string>} a token that may read the secrets */
async function fill(cluster) {
  const post = (path, body) => cluster.must('POST', path, body);
  await post('sys/mounts/secret', { type: 'kv-v2' });
  let next = 0;
  const write = async () => {
    for (let index = next++; index < SECRETS; index = next++) {
      const data = { API_KEY: randomValue(), DB_URL: `postgres://shop:${randomValue()}@db/shop`, PORT: '3000' };
      await post(`secret/data/shop/app${index % 20}/secret${index}`, { data });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, write));
  await post('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
  await post('sys/policies/acl/developer', { policy: 'path "secret/data/shop/*" { capabilities = ["read"] }' });
  return (await post('auth/token/create', { policies: ['developer'] })).auth.client_token;
}

const cluster = await Cluster.start({ nodes: 1 });
try {
  const [{ url }] = cluster.nodes;
  const env = { HOME: cluster.folder, VAULT_ADDR: url, VAULT_TOKEN: await fill(cluster) };
  const folder = join(cluster.folder, 'repository');
  const run = (script) => shell(script, folder, env);
  mkdirSync(folder);
  const project = { address: url, environments: { dev: { paths: ['secret/shop'] } } };
  writeFileSync(join(folder, '.coffer.json'), JSON.stringify(project));
  await run('git init -q; git config user.name Ann; git config user.email ann@example.com');
  await run(blocksOf('applications/leaks.md', 'The hook')[0]);

  const measure = async (what, fileCount, text) => {
    const tookMs = [];
    for (let round = 0; round < ROUNDS; round++) {
      for (let index = 0; index < fileCount; index++)
        writeFileSync(join(folder, `file${index}`), `${text}\n${randomValue()}\n`);
      await run('git add .');
      const begunMs = performance.now();
      const output = await run('git commit -m change 2>&1');
      tookMs.push(Math.round(performance.now() - begunMs));
      assert.match(output, new RegExp(`Found no leak .* with ${SECRETS} secrets`));
    }
    const sorted = tookMs.toSorted((a, b) => a - b);
    console.log(`${what}: median ${sorted[Math.floor(ROUNDS / 2)]} ms, from ${sorted[0]} to ${sorted.at(-1)} ms`);
  };
  const sample = (file, length) => readFileSync(join(root, file), 'utf8').repeat(10).slice(0, length);
  await measure('10 source files of 20 KB', 10, sample('libs/core/tokens/src/token-service.ts', 20_000));
  await measure('a lock file of 1 MB', 1, sample('package-lock.json', 1_000_000));
} finally {
  await cluster.stop();
}
