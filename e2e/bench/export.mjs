#!/usr/bin/env node
/**
 * How long `operator export` takes on one node: policies, AppRoles, entities, groups and PKI roles in equal parts.
 *
 *   export.mjs [OBJECTS [NAMESPACES]]   10,000 objects in 20 namespaces if left out
 */
import { join } from 'node:path';
import { inParallel } from '../../libs/base/kernel/dist/index.js';
import { Cluster, must } from '../harness/cluster.mjs';

const [OBJECTS = 10_000, NAMESPACES = 20] = process.argv.slice(2).map(Number);
if (![OBJECTS, NAMESPACES].every((count) => Number.isInteger(count) && count > 0))
  throw new Error('OBJECTS and NAMESPACES must be positive');

const KINDS = [
  ['sys/policies/acl', { policy: 'path "secret/data/shop/*" { capabilities = ["read"] }' }],
  ['auth/approle/role', { token_policies: ['shop'] }],
  ['identity/entity/name', { policies: ['shop'] }],
  ['identity/group/name', { policies: ['shop'] }],
  ['pki/roles', { allowed_domains: ['example.com'] }],
];

const cluster = await Cluster.start({ nodes: 1 });
const [node] = cluster.nodes;
const write = (path, body) => must({ url: node.url, token: cluster.token }, 'POST', path, body);

async function timeExport(what, directory, ...flags) {
  const begun = performance.now();
  const command = ['operator', 'export', ...flags, join(cluster.folder, directory)];
  const { code, stdout, stderr } = await cluster.cli(node, command);
  if (code !== 0) throw new Error(stderr);
  const [objects] = /\d+ objects/.exec(stdout);
  console.log(`${what.padEnd(24)} ${objects} in ${((performance.now() - begun) / 1000).toFixed(1)} s`);
}

try {
  await inParallel(Array(NAMESPACES).keys(), async (number) => {
    await write(`sys/namespaces/team-${number}`, {});
    await write(`team-${number}/sys/auth/approle`, { type: 'approle' });
    await write(`team-${number}/sys/mounts/pki`, { type: 'pki' });
  });
  await inParallel(Array(OBJECTS).keys(), async (number) => {
    const [folder, body] = KINDS[Math.floor(number / NAMESPACES) % KINDS.length];
    await write(`team-${number % NAMESPACES}/${folder}/object-${number}`, body);
  });
  await timeExport('into a new directory', 'export');
  await timeExport('again', 'export');
  await timeExport('for Terraform', 'terraform', '-format=terraform');
} finally {
  await cluster.stop();
}
