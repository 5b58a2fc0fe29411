/* A proxy or ingress without a route responds with 404 too, which says nothing about the object. */
import { ApiClient } from '@coffer/api-client';
import { coffer, scriptedServer } from './cli.fixture.ts';
import type { Scripted } from './cli.fixture.ts';
import { KvTarget } from './cloud-import/kv-target.ts';

const server = await scriptedServer();
const KV = { data: { path: 'secret/', type: 'kv', options: { version: '2' } } };

describe.each<[string, Scripted]>([
  ['JSON', [404, { message: 'no Route matched with those values' }]],
  ['no body', [404]],
])("a proxy's 404 with %s", (_, notFound) => {
  it.each(['read secret/a', 'kv set-expiry secret/a 90d', 'project show shop'])('fails "%s"', async (line) => {
    server.routes = new Proxy({}, { get: (_routes, route) => (String(route).includes('/ui/mounts') ? KV : notFound) });
    const { code, err } = await coffer(line);
    expect(err).toContain('404');
    expect(code).toBe(2);
  });

  it('is no missing secret for the import from a cloud', async () => {
    server.routes['GET secret/data/a'] = notFound;
    const client = new ApiClient({ address: server.url, skipVerify: false, timeoutMs: 0, retriesMax: 0 });
    const target = new KvTarget(client, { name: 'd', mount: 'secret', server: {} });
    await expect(target.read('a')).rejects.toThrow('did not come from Coffer');
  });
});
