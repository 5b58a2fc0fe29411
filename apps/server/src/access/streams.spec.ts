import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { until } from '@coffer/testing';
import { jest } from '@jest/globals';
import { TestServer } from './test-server.fixture.ts';

// routes.spec.ts shows that each stream closes in each way that a right can end.

let server: TestServer;
let policies = 0;

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/mounts/secret', { type: 'kv' });
});
afterAll(() => server.stop());

async function tokenWith(policy: string, more: object = {}): Promise<{ token: string; policyPath: string }> {
  const name = `p${String(policies++)}`;
  const policyPath = `sys/policies/acl/${name}`;
  await server.write(policyPath, { policy });
  return {
    token: (await server.write('auth/token/create', { policies: [name], ...more })).auth.client_token,
    policyPath,
  };
}

const hears = (path: string): string =>
  `path "${path}" { capabilities = ["list", "subscribe"] subscribe_event_types = ["*"] }\n`;
const SUBSCRIBES = 'path "sys/events/subscribe/*" { capabilities = ["read"] }\n';
const EVENTS = 'sys/events/subscribe/kv*?json=true';

describe('a subscription', () => {
  it('is authorized with the parameters that it was opened with', async () => {
    const rule = 'path "sys/events/subscribe/*" { capabilities = ["read"] required_parameters = ["filter"] }\n';
    const { token, policyPath } = await tokenWith(rule + hears('secret/*'));
    const stream = await server.subscribe({ path: `${EVENTS}&filter=operation=="write"`, token });
    await server.write('secret/first', { a: 1 });
    await until(() => stream.received().includes('secret/first'));
    await server.write(policyPath, { policy: rule.replace('filter', 'namespaces') + hears('secret/*') });
    await server.write('secret/second', { a: 1 });
    await until(stream.isClosed);
    expect(stream.received()).not.toContain('secret/second');
  });

  it('stays open, without the events of a path that its policy no longer grants', async () => {
    const { token, policyPath } = await tokenWith(SUBSCRIBES + hears('secret/*'));
    const stream = await server.subscribe({ path: EVENTS, token });
    await server.write(policyPath, { policy: SUBSCRIBES + hears('secret/shown') });
    await server.write('secret/hidden', { a: 1 });
    await server.write('secret/shown', { a: 1 });
    await until(() => stream.received().includes('secret/shown'));
    expect(stream.received()).not.toContain('secret/hidden');
    stream.close();
  });
});

describe('sys/monitor', () => {
  it('has a limit for all clients together, and a closed stream frees its place', async () => {
    const streams = await Promise.all(Array.from({ length: 64 }, () => server.stream({ path: 'sys/monitor' })));
    const { token } = await tokenWith('path "sys/monitor" { capabilities = ["read"] }');
    const rejected = await server.begin({ path: 'sys/monitor', token });
    expect(rejected.statusCode).toBe(429);
    expect(String(await buffer(rejected))).toContain('allows 64');
    for (const stream of streams) stream.close();
    await until(async () => {
      const response = await server.begin({ path: 'sys/monitor', token });
      response.destroy();
      return response.statusCode === 200;
    });
  });

  it('closes at once when it was opened with the last use of a token', async () => {
    const { token } = await tokenWith('path "sys/monitor" { capabilities = ["read"] }', { num_uses: 1 });
    const stream = await server.stream({ path: 'sys/monitor?log_level=trace', token });
    await until(stream.isClosed);
    expect(stream.received()).toBe('');
  });
});

describe('a snapshot', () => {
  it('is sent whole for the last use of a token', async () => {
    const { token } = await tokenWith('path "sys/storage/raft/snapshot" { capabilities = ["read"] }', { num_uses: 1 });
    const archive = await buffer(await server.begin({ path: 'sys/storage/raft/snapshot', token }));
    expect(gunzipSync(archive).includes('SHA256SUMS')).toBe(true);
  });
});

describe('a search of the audit log', () => {
  it('shows nothing to a client that lost its policy while it ran', async () => {
    const path = 'sys/internal/audit/search';
    const { token, policyPath } = await tokenWith(`path "${path}" { capabilities = ["update", "sudo"] }`);
    const service = await server.node.asRoot(({ auditSearch }) => Promise.resolve(auditSearch));
    const search = service.search.bind(service);
    const call = { method: 'POST', path, token, body: {} };
    expect((await server.call(call)).status).toBe(200);
    jest.spyOn(service, 'search').mockImplementationOnce(async (...question) => {
      await server.must({ method: 'DELETE', path: policyPath });
      return search(...question);
    });
    expect((await server.call(call)).status).toBe(403);
  });
});
