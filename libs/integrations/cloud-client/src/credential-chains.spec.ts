import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import { azureAccess } from './azure/azure-access.ts';
import { CloudClient } from './cloud-client.ts';
import type { CloudAccess, Connect } from './cloud-client.ts';

const PLACE = { authority: 'https://login.example', resource: 'https://vault.example' };
const CERTIFICATE = { AZURE_TENANT_ID: 't', AZURE_CLIENT_ID: 'c', AZURE_CLIENT_CERTIFICATE_PATH: '/c' };
const ENDPOINT = { IDENTITY_ENDPOINT: 'http://localhost', IDENTITY_HEADER: 'h' };
const ALL = { ...CERTIFICATE, ...ENDPOINT, AZURE_CLIENT_SECRET: 's', AZURE_FEDERATED_TOKEN_FILE: '/f' };

it.each([
  [{ tenantId: 't', clientId: 'c', clientSecret: 's' }, ALL, 'client secret', undefined],
  [{ tenantId: 't', clientId: 'c', assertion: () => Promise.resolve('') }, ALL, 'identity token', undefined],
  [{}, ALL, 'AZURE_CLIENT_SECRET', undefined],
  [{}, { ...ALL, AZURE_CLIENT_SECRET: '' }, 'AZURE_FEDERATED_TOKEN_FILE', undefined],
  [{ skipsApplication: true }, ALL, 'machine', undefined],
  [{}, { ...CERTIFICATE, ...ENDPOINT }, 'machine', 'AZURE_CLIENT_CERTIFICATE_PATH'],
  [{ allowsCliLogin: true }, ENDPOINT, 'machine', 'IDENTITY_ENDPOINT'],
  [{ allowsCliLogin: true }, {}, 'machine', 'az login'],
  [{ allowsCliLogin: true, clientId: 'c' }, {}, 'machine', undefined],
  [{}, {}, 'machine', undefined],
])('Azure: %j with %j uses %s, then %s', (settings, env, first, second) => {
  const { isOfMachine, source, fallback } = azureAccess('Azure', { ...PLACE, ...settings }, env);
  expect([isOfMachine ? 'machine' : source, fallback?.access().source]).toEqual([first, second]);
});

it('sends no secret to a remote authority without TLS', () => {
  expect(() => azureAccess('Azure', { ...PLACE, authority: 'http://login.example' }, ALL)).toThrow(
    'AZURE_AUTHORITY_HOST',
  );
});

describe('the fallback of a metadata service', () => {
  /** Of every response; 0 for no connection. */
  let status: number;
  const body = Buffer.from('{"access_token":"machine","expires_in":3599}');
  const connect: Connect = () => ({
    send: () => (status ? Promise.resolve({ status, headers: {}, body }) : Promise.reject(new Error('unreachable'))),
    close: () => undefined,
  });
  const other: CloudAccess = {
    service: 'Azure',
    secrets: [],
    fetchToken: () => Promise.resolve({ text: 'other', endMs: Infinity }),
  };
  const open = (first: number): CloudClient => {
    status = first;
    return new CloudClient(
      { ...azureAccess('Azure', PLACE, {}), fallback: { probeUrl: '', access: () => other } },
      systemClock,
      connect,
    );
  };

  it.each([0, 400])('is used after status %i', (first) =>
    expect(open(first).token(NEVER_ABORTED)).resolves.toBe('other'),
  );

  it.each([429, 500])('is not used after status %i', (first) =>
    expect(open(first).token(NEVER_ABORTED)).rejects.toThrow(/credentials tried: .*managed identity/),
  );

  it('never replaces an identity that is in use', async () => {
    const client = open(200);
    expect(await client.token(NEVER_ABORTED)).toBe('machine');
    status = 0;
    await expect(client.issueToken(NEVER_ABORTED)).rejects.toThrow('unreachable');
  });

  it('gives way to the machine once it was denied', async () => {
    const client = open(403);
    await expect(client.ask(PLACE.resource, undefined, NEVER_ABORTED)).rejects.toThrow('403');
    status = 200;
    expect(await client.token(NEVER_ABORTED)).toBe('machine');
  });
});
