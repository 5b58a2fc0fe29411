import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { parseWarningHeader } from '@coffer/kernel';
import { until } from '@coffer/testing';
import { ROOT_TOKEN, TestServer } from './access/test-server.fixture.ts';

const tokens = new Set<string>();
/** The address that rejects deletions, as if it were no longer Coffer's. */
let lost = '';
/** Two Nomad clusters: the one below /other has no tokens. All other addresses lead to the first. */
const nomad = createServer(({ method, url = '' }, response) => {
  const id = method === 'PUT' ? String(tokens.size) : (url.split('/').at(-1) ?? '');
  if (method === 'PUT') {
    tokens.add(id);
    response.end(JSON.stringify({ AccessorID: id, SecretID: 'secret' }));
  } else if (url.startsWith(`/${lost}/`)) response.writeHead(403).end('Permission denied');
  else if (!url.startsWith('/other') && tokens.delete(id)) response.writeHead(200, { 'x-nomad-index': '1' }).end();
  else response.writeHead(400).end('Cannot delete nonexistent tokens');
});
await once(nomad.listen(0, '127.0.0.1'), 'listening');
const server = await TestServer.start();
afterAll(async () => {
  await server.stop();
  nomad.close();
});

type Data = Readonly<Record<string, unknown>>;
const METHODS = { read: 'GET', update: 'POST', delete: 'DELETE' } as const;

async function ask(operation: keyof typeof METHODS, path: string, body?: Data, token = ROOT_TOKEN): Promise<Data> {
  const response = await server.call({ method: METHODS[operation], path, token, ...(body && { body }) });
  // Only the warnings of a 204 count.
  if (response.status !== 204) return { ...(JSON.parse(response.text) as Data), warnings: null };
  const warnings = parseWarningHeader(response.headers['x-coffer-warning']);
  return warnings.length > 0 ? { warnings } : {};
}

const base = `http://127.0.0.1:${String((nomad.address() as AddressInfo).port)}`;
const pointTo = (name: string) =>
  ask('update', 'team/nomad/config/access', { address: `${base}/${name}`, token: 'own' });

beforeAll(async () => {
  await ask('update', 'sys/namespaces/team');
  await ask('update', 'team/sys/mounts/nomad', { type: 'nomad' });
  await ask('update', 'team/nomad/role/app', { policies: 'app' });
});

it('keeps a lease until its credential is revoked on the server that has it', async () => {
  await pointTo('first');
  const { lease_id } = await ask('read', 'team/nomad/creds/app');
  const revoke = () => ask('update', 'team/sys/leases/revoke', { lease_id, sync: true });

  expect(await pointTo('other')).toEqual({});
  lost = 'first';
  expect((await revoke()).errors).toEqual([expect.stringContaining('may still be valid')]);
  await ask('delete', 'team/nomad/config/access');
  expect(tokens.size).toBe(1);

  lost = '';
  expect([await revoke(), tokens.size]).toEqual([{}, 0]);
});

it('reports an unconfirmed revocation until it is dismissed, also one that ran in the background', async () => {
  await pointTo('first');
  await server.write('sys/policies/acl/app', { policy: 'path "team/nomad/creds/app" { capabilities = ["read"] }' });
  const token = (await server.write('auth/token/create', { policies: ['app'] })).auth.client_token;
  const { lease_id } = await ask('read', 'team/nomad/creds/app', undefined, token);
  const respond = async () => (await ask('update', 'sys/incidents/respond', { token })).data;
  const warning: unknown = expect.stringContaining('suffices if the server moved');

  await pointTo('copy');
  lost = 'first';
  await ask('update', 'auth/token/revoke', { token });
  await until(async () => 'errors' in (await ask('update', 'team/sys/leases/lookup', { lease_id })));
  expect(await ask('update', 'team/sys/leases/lookup', { lease_id })).toMatchObject({
    errors: ['invalid lease'],
    data: { revocation_unconfirmed: true },
  });
  expect(await respond()).toMatchObject({
    contained: false,
    leases: [{ status: 'unknown' }],
    still_exposed: [{ type: 'lease', remedy: warning }],
  });
  expect((await ask('update', 'team/sys/leases/revoke', { lease_id })).warnings).toEqual([warning]);
  expect((await ask('update', 'team/sys/leases/revoke-prefix/nomad')).warnings).toEqual([warning]);
  expect(await ask('update', 'sys/leases/revoke-prefix/nomad')).toEqual({});
  await ask('update', `team/sys/leases/revoke-force/${String(lease_id)}`);
  expect(await respond()).toMatchObject({ contained: true });

  for (let count = 0; count < 12; count++) await ask('read', 'team/nomad/creds/app');
  await pointTo('first');
  lost = 'copy';
  expect((await ask('delete', 'team/sys/mounts/nomad')).warnings).toEqual(
    expect.arrayContaining([warning, expect.stringContaining('more secrets')]),
  );
  await ask('update', 'team/sys/leases/revoke-force/nomad');
  expect(await ask('update', 'team/sys/leases/revoke-prefix/nomad')).toEqual({});
});
