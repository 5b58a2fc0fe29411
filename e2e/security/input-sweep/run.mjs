/**
 * Sends unused input to every route, and counts what is neither rejected nor reported: see docs/internals/testing.md.
 *
 *   node e2e/harness/isolated.mjs e2e/security/input-sweep/run.mjs [--release=COMMIT]
 */
import { request } from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import { callOf, mountAllTypes, routesOf } from '../../../apps/server/dist/access/routes.fixture.js';
import { TestServer, responseOf } from '../../../apps/server/dist/access/test-server.fixture.js';
import { ROOT_NAMESPACE } from '../../../libs/sdk/sdk/dist/index.js';
import { readOptions } from '../../access/options.mjs';
import { ROUTES, isExecuted, requestOf } from '../../access/routes.mjs';
import { Cluster } from '../../harness/cluster.mjs';
import { HandlerReads } from './handler-reads.mjs';
import { probesOf, unsafeProbesOf } from './probes.mjs';

/** Outside the root namespace, no engine can use the machine's cloud identity. */
const ENGINES = 'engines/';
const LISTED = new Map(ROUTES.map((route) => [route.name, route]));
const HELD_POLICY = `path "*" {
  capabilities  = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"]
  control_group = { factor "all" { identity { group_names = ["approvers"] approvals = 1 } } }
}`;
/** So that more handlers find what they are asked for. */
const OBJECTS = {
  'sys/policies/acl/x': { policy: 'path "x" { capabilities = ["read"] }' },
  'cubbyhole/x': { a: 'b' },
  [`${ENGINES}kv-v1/x`]: { a: 'b' },
  [`${ENGINES}kv-v2/data/x`]: { data: { a: 'b' } },
  [`${ENGINES}auth/userpass/users/x`]: { password: 'example' },
  [`${ENGINES}ssh/roles/x`]: { key_type: 'otp', default_user: 'x' },
  [`${ENGINES}pki/root/generate/internal`]: { common_name: 'x', key_type: 'ec', issuer_name: 'x', key_name: 'x' },
};
/** These generate RSA keys. */
const SLOW = /^(pki\/\S*(generate|rotate\/)|identity\/oidc\/key\/:name\/rotate)\S* update$/;

const { command } = await readOptions({});
const server = await TestServer.start();
const release = command && (await Cluster.start({ nodes: 1, command, settings: 'raw_storage_endpoint = true\n' }));

async function call({ method, path, token, headers: own, body }, isEndless) {
  const text = JSON.stringify(body) ?? '';
  const headers = { ...own, 'content-length': text.length };
  const sent = release
    ? request(`${release.nodes[0].url}/v1/${path}`, { method, headers }).setHeader(
        'x-vault-token',
        token ?? release.token,
      )
    : server.open({ method, path, token, headers });
  const response = await responseOf(sent.end(text));
  const { statusCode: status, headers: got } = response;
  if (isEndless) response.destroy();
  const received = isEndless ? '' : await textOf(response);
  const envelope = /^\{"(request_id|errors)"/.test(received) ? JSON.parse(received) : {};
  return { status, envelope, warnings: [got['x-coffer-warning'], envelope.warnings].flat().join(' ') };
}

async function write(path, body = {}) {
  const { status, envelope } = await call({ method: 'POST', path, body });
  if (status >= 300) throw new Error(`${path}: ${status} ${envelope.errors}`);
  return envelope;
}

function send(route, { query, body }, token) {
  const namespace = /^(sys|identity|cubbyhole|auth\/token)\//.test(route.name) ? '' : ENGINES;
  const { path, isEndless } = requestOf(LISTED.get(route.name), namespace);
  const plain = callOf({ ...route, path });
  const more = query ? `${plain.path.includes('?') ? '&' : '?'}${new URLSearchParams(query)}` : '';
  return call({ ...plain, path: plain.path + more, token, ...(body && { body }) }, isEndless && !token);
}

/** @returns {Promise<string>} a token whose requests are all held for approval */
async function setUp() {
  await write(`sys/namespaces/${ENGINES.slice(0, -1)}`);
  await mountAllTypes({ write }, ENGINES);
  for (const [path, body] of Object.entries(OBJECTS)) await write(path, body);
  await write('sys/policies/acl/held', { policy: HELD_POLICY });
  await write('auth/token/roles/held', { allowed_entity_aliases: 'held' });
  const fields = { entity_alias: 'held', policies: 'held', no_default_policy: true };
  return (await write('auth/token/create/held', fields)).auth.client_token;
}

const counts = {};
const failures = [];

function count(kind, result, example) {
  (counts[kind] ??= { rejected: 0, reported: 0, silent: 0 })[result]++;
  if (result === 'silent') failures.push(`${example}: ${kind}`);
}

/** A request that cannot succeed here is held for approval instead, which has a response without the handler. */
async function sweep(route, reads, heldToken) {
  const mayRun = isExecuted(LISTED.get(route.name)) && !SLOW.test(route.name);
  for (const probe of probesOf(route)) {
    const served = mayRun ? await reads.observe(route, () => send(route, probe)) : undefined;
    const isServed = served?.status < 300;
    const { status, warnings, envelope } = isServed ? served : await send(route, probe, heldToken);
    if (!isServed && envelope.wrap_info)
      await write('auth/token/revoke-accessor', { accessor: envelope.wrap_info.accessor });
    if (warnings.includes('sweep-value')) failures.push(`${route.name}: a warning shows a value`);
    const named = (warnings.match(/(?<=\[).*?(?=\])/g) ?? []).flatMap((list) => list.split(' '));
    for (const name of probe.names) {
      const result = status >= 400 ? 'rejected' : named.includes(name) ? 'reported' : 'silent';
      count(`${isServed ? 'served' : 'held'}, ${probe.kind}`, result, `${route.name} ${name}`);
    }
  }
  for (const probe of unsafeProbesOf(route)) {
    // A route that acts as another one cannot be held.
    const { status, envelope } = await send(route, probe, route.declared.actsAs ? undefined : heldToken);
    if (status < 400) count('protection', 'silent', `${route.name} ${JSON.stringify(probe)}`);
    else if (release || envelope.errors.join().includes(probe.name)) count('protection', 'rejected');
    else failures.push(`${route.name} ${JSON.stringify(probe)}: ${envelope.errors}`);
  }
}

try {
  await server.must({ method: 'DELETE', path: 'sys/audit/file' });
  await mountAllTypes(server, '');
  // Writes create what reads need. Deletes come last, the parts of an object before it.
  const rank = ({ operation, name }) => ({ update: name.length, delete: 2000 - name.length })[operation] ?? 1000;
  const routes = routesOf(server, ROOT_NAMESPACE).toSorted((a, b) => rank(a) - rank(b));
  const reads = new HandlerReads(routes);
  const heldToken = await setUp();
  for (const route of routes) await sweep(route, reads, heldToken);
  console.table(Object.fromEntries(Object.entries(counts).sort()));
  const total = (result) => Object.values(counts).reduce((sum, row) => sum + row[result], 0);
  const passed = total('rejected') + total('reported');
  console.log(`${routes.length} operations; ${total('silent')} of ${passed + total('silent')} inputs silently ignored`);
  if (!release) {
    const { confirmed, unknown, wrong } = reads.compare();
    console.log(`Declared use of fields: ${confirmed} confirmed, ${wrong.length} wrong, ${unknown} not observed`);
    failures.push(...wrong);
    for (const failure of failures) console.log(failure);
  }
  console.log(`${passed} passed, ${failures.length} failed`);
  process.exitCode = failures.length > 0 ? 1 : 0;
} finally {
  await Promise.all([server.stop(), release?.stop()]);
}
