#!/usr/bin/env node
/**
 * `node e2e/bench/identity.mjs [entities] [groups]`: what requests cost that look at identity, in processor time, while there are ten
 * entities and groups, and again with as many as told (200000 and 1000). Needs wrk; prints figures and judges nothing.
 *
 *   BENCH_SECONDS=4   how long each measurement takes
 */
import { call, startDevServer } from '../harness/cluster.mjs';
import { load, needWrk, requestText } from './wrk.mjs';

const SECONDS = Number(process.env.BENCH_SECONDS ?? 4);
const FEW = 10;

needWrk();
const [entities, groups] = [process.argv[2] ?? 200_000, process.argv[3] ?? 1000].map(Number);
const server = await startDevServer();

async function ok(method, path, body, token = server.token) {
  const answer = await call(server.url, method, path, { token, body });
  if (answer.status >= 300)
    throw new Error(`${method} ${path} answered ${answer.status}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

/** Makes that many, and what was under way by then. Without a name each request makes another one. */
async function fill(path, wanted) {
  const request = requestText('POST', path, { token: server.token, body: { metadata: { team: 'blue' } } });
  const before = server.process.processorMs;
  let made = 0;
  while (made < wanted) {
    const { count, failed } = await load({ port: new URL(server.url).port, requests: [request], seconds: 2 });
    if (failed > 0) throw new Error(`${failed} of ${count} requests to ${path} failed`);
    made += count;
  }
  console.log(`${made} × POST ${path}: ${Math.round(((server.process.processorMs - before) / made) * 1000)} µs each`);
}

/** A login by approle, whose entity is in five groups, two of them by another one. */
async function prepare() {
  await ok('POST', 'sys/auth/approle', { type: 'approle' });
  await ok('POST', 'auth/approle/role/app', { policies: 'own' });
  const { data: role } = await ok('GET', 'auth/approle/role/app/role-id');
  const { data: secret } = await ok('POST', 'auth/approle/role/app/secret-id');
  const credentials = { role_id: role.role_id, secret_id: secret.secret_id };
  const { auth } = await ok('POST', 'auth/approle/login', credentials, undefined);
  const ids = [];
  for (const number of [0, 1, 2, 3, 4]) {
    const members = number < 3 ? { member_entity_ids: [auth.entity_id] } : { member_group_ids: [ids[0]] };
    const { data } = await ok('POST', 'identity/group', {
      name: `mine-${number}`,
      policies: `mine-${number}`,
      ...members,
    });
    ids.push(data.id);
  }
  await ok('PUT', 'sys/policies/acl/mine-4', {
    policy: 'path "secret/data/{{identity.groups.names.mine-1.name}}" { capabilities = ["read"] }',
  });
  await ok('POST', 'secret/data/mine-1', { data: { value: 1 } });
  const token = server.token;
  return {
    'read a secret by a group': requestText('GET', 'secret/data/mine-1', { token: auth.client_token }),
    'log in by approle': requestText('POST', 'auth/approle/login', { body: credentials }),
    'read the entity': requestText('GET', `identity/entity/id/${auth.entity_id}`, { token }),
    'ten names of entities': requestText('GET', 'identity/entity/name?list=true&limit=10', { token }),
    'ten groups by id': requestText('GET', 'identity/group/id?list=true&limit=10', { token }),
    'count the entities': requestText('GET', 'sys/internal/counters/entities', { token }),
  };
}

async function measure(requests) {
  const costs = {};
  for (const [name, request] of Object.entries(requests)) {
    const before = server.process.processorMs;
    const { count, failed } = await load({ port: new URL(server.url).port, requests: [request], seconds: SECONDS });
    if (failed > 0) throw new Error(`${name}: ${failed} of ${count} requests failed`);
    costs[name] = Math.round(((server.process.processorMs - before) / count) * 1000);
  }
  return costs;
}

try {
  const requests = await prepare();
  for (const path of ['identity/entity', 'identity/group'])
    for (let number = 0; number < FEW; number++) await ok('POST', path, {});
  await measure(requests);
  const few = await measure(requests);
  await fill('identity/entity', entities);
  await fill('identity/group', groups);
  const many = await measure(requests);
  console.log('µs of processor time');
  console.table(Object.fromEntries(Object.keys(few).map((name) => [name, { few: few[name], many: many[name] }])));
} finally {
  await server.stop();
}
