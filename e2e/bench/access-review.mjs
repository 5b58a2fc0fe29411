#!/usr/bin/env node
/**
 * `node e2e/bench/access-review.mjs [ENTITIES…]`: `sys/access/who` with 1,000 and 10,000 entities, 1,000 policies and
 * 100 groups, on one node with an audit log. Each entity has an AppRole, a token and its own combination of policies.
 * A few can read the first secret, all can read the second, and all can do anything with the third. A light client
 * reads a secret meanwhile.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Cluster, must } from '../harness/cluster.mjs';

const POLICIES = 1000;
const GROUPS = 100;

const SHARED = `path "secret/data/shared" { capabilities = ["read"] }
path "secret/+/open/*" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }`;

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1000, 10_000];
assert.ok(
  sizes.every((size, at) => size > (sizes[at - 1] ?? 0)),
  'expected numbers of entities, in ascending order',
);

const policiesOf = (at) => [at % POLICIES, (7 * at + Math.floor(at / POLICIES) + 1) % POLICIES];
const policyText = (at) => `path "secret/data/app-${at}/*" { capabilities = ["create", "read", "update"] }
path "secret/metadata/app-${at}/*" { capabilities = ["list"] }
path "secret/data/home/{{identity.entity.id}}/*" { capabilities = ["read", "update"] }`;

async function forEachIndex(from, to, work) {
  let next = from;
  const worker = async () => {
    while (next < to) await work(next++);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}

async function addEntities(write, ids, size) {
  await forEachIndex(ids.length, size, async (at) => {
    const login = { role_id: `role-id-${at}` };
    const bounds = { bind_secret_id: false, secret_id_bound_cidrs: '127.0.0.0/8' };
    const policies = policiesOf(at).map((one) => `app-${one}`);
    await write(`auth/approle/role/r${at}`, { ...login, ...bounds, token_policies: policies });
    ids[at] = (await write('auth/approle/login', login)).auth.entity_id;
  });
  for (let group = 0; group < GROUPS; group++) {
    const members = ids.filter((_, at) => at % GROUPS === group);
    await write(`identity/group/name/g${group}`, { policies: 'shared', member_entity_ids: members });
  }
}

async function measure(root, light, path) {
  let isDone = false;
  let waitMs = 0;
  const reading = (async () => {
    while (!isDone) {
      const sentMs = performance.now();
      await must(light, 'GET', 'secret/data/shared');
      waitMs = Math.max(waitMs, performance.now() - sentMs);
      await setTimeout(10);
    }
  })();
  const startMs = performance.now();
  const report = must(root, 'GET', `sys/access/who?path=${path}`).finally(() => (isDone = true));
  const [{ data }] = await Promise.all([report, reading]);
  const roles = data.rows.filter((row) => row.type === 'role' && row.path === data.path).length;
  return { path, roles, reportMs: Math.round(performance.now() - startMs), waitMs: Math.round(waitMs) };
}

const cluster = await Cluster.start({ nodes: 1 });
try {
  const root = { url: (await cluster.active()).url, token: cluster.token };
  const write = (path, body) => must(root, 'POST', path, body);
  await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
  await write('sys/mounts/secret', { type: 'kv-v2' });
  await write('sys/auth/approle', { type: 'approle' });
  await write('secret/data/shared', { data: { key: 'value' } });
  await write('sys/policies/acl/shared', { policy: SHARED });
  await forEachIndex(0, POLICIES, (at) => write(`sys/policies/acl/app-${at}`, { policy: policyText(at) }));
  const light = { ...root, token: (await write('auth/token/create', { policies: ['shared'] })).auth.client_token };
  const ids = [];
  const results = [];
  for (const entities of sizes) {
    await addEntities(write, ids, entities);
    const few = await measure(root, light, 'secret/app-0/db');
    const all = await measure(root, light, 'secret/shared');
    assert.deepEqual([few.roles, all.roles], [ids.filter((_, at) => policiesOf(at).includes(0)).length, entities]);
    results.push(
      { entities, ...few },
      { entities, ...all },
      { entities, ...(await measure(root, light, 'secret/open/db')) },
    );
  }
  console.table(results);
} finally {
  await cluster.stop();
}
