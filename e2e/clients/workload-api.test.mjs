/** Workloads get their SPIFFE identities from an agent, by SPIFFE's own client library for Python. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';

const here = join(import.meta.dirname, 'python');
const ID = 'spiffe://example.org/payments';

let server;
let folder;
let agent;
const ask = async (path, body) => {
  const answer = await call(server.url, 'POST', path, { token: server.token, body });
  assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer)}`);
  return answer.body?.data;
};

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'coffer-workload-'));
  server = await startDevServer();
  await ask('sys/mounts/spiffe', { type: 'spiffe' });
  await ask('spiffe/config', { trust_domain: 'example.org', jwt_signing_algorithm: 'ES256' });
  await ask('spiffe/role/payments', { template: '{"sub": "/payments"}' });
  for (const mount of ['root', 'pki']) await ask(`sys/mounts/${mount}`, { type: 'pki' });
  await ask('root/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  const { csr } = await ask('pki/intermediate/generate/internal', { common_name: 'Between', key_type: 'ec' });
  const { certificate, ca_chain: chain } = await ask('root/root/sign-intermediate', { csr, common_name: 'Between' });
  await ask('pki/intermediate/set-signed', { certificate: [certificate, ...chain].join('\n') });
  const names = {
    allowed_uri_sans: ID,
    require_cn: false,
    basic_constraints_valid_for_non_ca: true,
    key_type: 'ec',
    ttl: '1h',
  };
  await ask('pki/roles/payments', names);
  await ask('sys/policies/acl/payments', {
    policy: `path "spiffe/role/payments/mintjwt" { capabilities = ["update"] }
      path "pki/issue/payments" { capabilities = ["update"] }`,
  });
  await ask('sys/auth/approle', { type: 'approle' });
  await ask('auth/approle/role/payments', {
    token_policies: 'payments',
    bind_secret_id: false,
    token_bound_cidrs: '127.0.0.0/8',
  });
  await ask('auth/approle/role/payments/role-id', { role_id: 'payments' });
  writeFileSync(join(folder, 'role'), 'payments');
  writeFileSync(
    join(folder, 'agent.hcl'),
    `vault { address = "${server.url}" }
    auto_auth { method "approle" { config = { role_id_file_path = "${join(folder, 'role')}" } } }
    workload_api {
      address          = "${join(folder, 'workload.sock')}"
      spiffe_id        = "${ID}"
      jwt_role         = "spiffe/role/payments"
      certificate_role = "pki/issue/payments"
    }`,
  );
  agent = new ServerProcess([coffer, 'agent', `-config=${join(folder, 'agent.hcl')}`], join(folder, 'agent.log'));
});
after(async () => {
  await agent?.end();
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

it('gives programs beside it tokens and certificates that they can verify', async () => {
  const socket = join(folder, 'workload.sock');
  const { mode } = await eventually('the agent listens', async () => statSync(socket));
  assert.equal(mode & 0o777, 0o600);
  const python = join(pythonPrograms('e2e-spiffe', join(here, 'spiffe-requirements.txt')), 'python');
  const { stdout } = await promisify(execFile)(python, [join(here, 'use_workload_api.py')], {
    env: { ...process.env, SPIFFE_ENDPOINT_SOCKET: `unix://${socket}` },
  }).catch((error) => {
    throw new Error(`${error.stderr}\n${agent.log}`);
  });
  const [answers, source] = stdout.trim().split('\n');
  const { refused, ...rest } = JSON.parse(answers);
  assert.match(refused, /aud/);
  assert.deepEqual(rest, {
    token: ID,
    audience: ['bank', 'shop'],
    domains: ['example.org'],
    certificate: ID,
    chain: 2,
    authorities: 1,
  });
  assert.equal(source, ID);
});
