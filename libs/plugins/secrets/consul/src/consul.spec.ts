import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { consulProgram, runConsul } from '@coffer/testing/databases';
import type { RunningConsul } from '@coffer/testing/databases';
import { ConsulEngine } from './consul.engine.ts';

describeEngine('consul', new ConsulEngine(), {
  prepare: async (engine) => {
    await engine.update('config/access', { address: '127.0.0.1:1', token: 'none' });
    await engine.update('roles/plain', { consul_policies: 'plain' });
  },
  unanswered: ['check', 'creds/:role'],
});

describe('the consul engine', () => {
  it('says what is wrong with a role or a configuration', async () => {
    const engine = await openEngine(new ConsulEngine());
    await expect(engine.read('config/access')).rejects.toThrow("haven't been configured");
    for (const [path, fields, message] of [
      ['config/access', {}, 'address: expected host and port'],
      ['config/access', { address: 'a/b', token: 'x' }, 'address: expected host and port'],
      ['config/access', { address: 'a', scheme: 'ftp', token: 'x' }, 'scheme: expected http or https'],
      ['config/access', { address: '127.0.0.1:1' }, '127.0.0.1:1: connect ECONNREFUSED'],
      ['roles/wrong', {}, 'Use either a policy document, a list of policies or roles'],
      ['roles/wrong', { token_type: 'x' }, 'token_type must be "client" or "management"'],
    ] as const)
      await expect(engine.update(path, fields)).rejects.toThrow(message);
    await expect(engine.read('creds/none')).rejects.toThrow('role "none" not found');
    await expect(engine.update('check')).rejects.toThrow("haven't been configured");
    await engine.update('config/access', { address: '127.0.0.1:1', token: 'x' });
    await expect(engine.update('check')).rejects.toThrow('ECONNREFUSED');
    await engine.close();
  });

  it('sends its token to another host in plaintext only if the configuration says so', async () => {
    const engine = await openEngine(new ConsulEngine());
    const unstated = { address: 'consul.test:8500', token: 'x' };
    for (const fields of [unstated, { ...unstated, scheme: '' }, { address: unstated.address }])
      await expect(engine.update('config/access', fields)).rejects.toThrow('set scheme=https, or scheme=http');
    await engine.update('config/access', { ...unstated, scheme: 'https' });
    await expect(engine.update('config/access', unstated)).rejects.toThrow('scheme=https');
    await engine.update('config/access', { ...unstated, scheme: 'http' });
    await engine.update('config/access', unstated);
    await expect(engine.update('config/access', { ...unstated, address: 'b.test' })).rejects.toThrow('scheme=https');
    await engine.update('config/access', { ...unstated, address: 'http://b.test' });
    expect((await engine.read('config/access'))?.data).toEqual({ address: 'http://b.test', scheme: 'http' });
    await engine.close();
  });

  it('takes an address with a scheme, and warns of half a client certificate', async () => {
    const engine = await openEngine(new ConsulEngine());
    const sent = { address: 'http://127.0.0.1:1', scheme: '', token: 'x', client_cert: 'x' };
    await engine.update('config/access', sent);
    expect(engine.warnings).toEqual([expect.stringContaining('client_key')]);
    await expect(engine.update('check')).rejects.toThrow('ECONNREFUSED 127.0.0.1:1');
    await engine.close();
  });

  it('stores a role with a legacy policy, and issues no token for it', async () => {
    const engine = await openEngine(new ConsulEngine());
    await engine.update('roles/old', { policy: 'a2V5' });
    expect(engine.warnings).toEqual([expect.stringContaining('legacy')]);
    expect((await engine.read('roles/old'))?.data).toMatchObject({ policy: 'a2V5' });
    await expect(engine.read('creds/old')).rejects.toThrow('name policies in consul_policies');
    await engine.close();
  });
});

it('takes a token for gone that a newer Consul does not find, and none where it does not know its own', async () => {
  let isKnown = true;
  const server = createServer(({ method }, response) => {
    if (method === 'DELETE') response.writeHead(404).end('Cannot find token to delete');
    else response.writeHead(isKnown ? 200 : 403).end('{"SecretID":"a-secret"}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const engine = await openEngine(new ConsulEngine());
  const { port } = server.address() as AddressInfo;
  await engine.update('config/access', { address: `127.0.0.1:${String(port)}`, token: 'x' });
  await engine.update('roles/app', { consul_policies: 'keys' });
  const answer = await engine.read('creds/app');
  isKnown = false;
  await expect(engine.revoke(answer)).rejects.toMatchObject({ status: 500 });
  isKnown = true;
  await engine.revoke(answer);
  await engine.close();
  server.close();
});

if (consulProgram())
  describe('the consul engine on a real Consul', () => {
    let server: RunningConsul;
    let engine: OpenEngine;
    let address: string;

    const ask = (path: string, token: unknown, body?: object): Promise<Response> =>
      fetch(`http://${address}/v1/${path}`, {
        headers: { 'x-consul-token': String(token) },
        ...(body ? { method: 'PUT', body: JSON.stringify(body) } : {}),
      });

    beforeAll(async () => {
      server = await runConsul({ settings: { acl: { enabled: true, default_policy: 'deny' } } });
      address = new URL(server.url).host;
      engine = await openEngine(new ConsulEngine());
    });
    afterAll(async () => {
      await engine.close();
      await server.program.remove();
    });

    it('makes tokens with the policies and identities of the role, and takes them back', async () => {
      await engine.update('config/access', { address });
      expect((await engine.read('config/access'))?.data).toEqual({ address, scheme: 'http' });
      expect(await engine.update('check')).toBeUndefined();
      await engine.update('roles/all', { token_type: 'management', ttl: '1h', max_ttl: '2h' });
      const steward = await engine.read('creds/all');
      const made = await ask('acl/policy', steward?.data?.token, {
        Name: 'keys',
        Rules: 'key_prefix "" { policy = "read" }',
      });
      expect(made.status).toBe(200);
      const services = ['web:dc1,dc2', 'db'];
      await engine.update('roles/app', { policies: 'keys', service_identities: services, lease: '10m' });
      expect((await engine.read('roles/app'))?.data).toMatchObject({ service_identities: services });
      const answer = await engine.read('creds/app');
      const { token, accessor } = answer?.data ?? {};
      expect(answer?.secret).toMatchObject({ ttlSeconds: 600, renewable: true });
      expect(await (await ask('acl/token/self', token)).json()).toMatchObject({
        AccessorID: accessor,
        Policies: [{ Name: 'keys' }],
        ServiceIdentities: [{ ServiceName: 'db' }, { ServiceName: 'web', Datacenters: ['dc1', 'dc2'] }],
      });
      expect((await ask('kv/a', token)).status).toBe(404);
      await engine.revoke(answer);
      expect((await ask('kv/a', token)).status).toBe(403);
      await engine.revoke(answer);
    });

    it('revokes at the former address, also while the new one is down', async () => {
      const token = (await engine.read('creds/all'))?.data?.token;
      const creds = await engine.read('creds/app');
      await engine.update('config/access', { address: '127.0.0.1:1', token });
      await expect(engine.revoke(creds)).rejects.toMatchObject({ status: 500 });
      expect((await ask('kv/a', creds?.data?.token)).status).toBe(403);
      await engine.update('config/access', { address: address.replace('127.0.0.1', 'localhost'), token });
      await engine.revoke(creds);
      expect(engine.warnings).toEqual([]);
    });

    it('says whether its token may write others', async () => {
      const weak = await openEngine(new ConsulEngine());
      const { token } = (await engine.read('creds/app'))?.data ?? {};
      await weak.update('config/access', { address, token });
      await expect(weak.update('check')).rejects.toThrow('Permission denied');
      await weak.close();
    });

    it('leaves no token behind, and takes none for gone that it may not see', async () => {
      await engine.update('roles/missing', { consul_policies: 'missing' });
      await expect(engine.read('creds/missing')).rejects.toThrow(
        'failed to create the token: Unexpected response code',
      );
      const answer = await engine.read('creds/app');
      const stored = (await engine.stored()).get('config/access') ?? '';
      const { token } = JSON.parse(stored) as { readonly token: string };
      await engine.update('config/access', { address, token: 'c0ffee00-0000-4000-8000-000000000000' });
      await expect(engine.revoke(answer)).rejects.toMatchObject({ status: 500 });
      await engine.update('config/access', { address, token });
      await engine.revoke(answer);
      expect((await ask('kv/a', answer?.data?.token)).status).toBe(403);
    });
  });
