import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { jest } from '@jest/globals';
import { ApiClient } from '@coffer/api-client';
import { systemClock } from '@coffer/kernel';
import { compareServers } from './compare-servers.ts';

describe('compareServers', () => {
  const servers: Server[] = [];
  const asked: string[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections();
    asked.length = 0;
    jest.restoreAllMocks();
  });

  /** @param responses data by path; a number is a status, 0 drops the connection, and a text is an error */
  async function serve(responses: Readonly<Record<string, object | number | string>>): Promise<ApiClient> {
    const all: typeof responses = { 'auth/token/lookup-self': {}, 'sys/seal-status': {}, ...responses };
    const server = createServer(({ url = '', socket }, response) => {
      asked.push(url);
      const data = all[url.slice('/v1/'.length)] ?? 404;
      if (data === 0) socket.destroy();
      else if (typeof data === 'number') response.writeHead(data).end('{"errors":["canary"]}');
      else if (typeof data === 'string') response.writeHead(400).end(JSON.stringify({ errors: [data] }));
      else response.end(JSON.stringify({ data }));
    });
    // On a busy machine, it would close a connection just as the client uses it again.
    server.keepAliveTimeout = 0;
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    return new ApiClient({ address, skipVerify: false, timeoutMs: 0, retriesMax: 0 });
  }
  const kv = { 'sys/mounts': { 'a/': { type: 'kv' } } };

  it('counts nothing as equal that it cannot read, and leaves no mount by a name', async () => {
    const responses = {
      'sys/mounts': { 'a/': { type: 'kv' }, 'b/': { type: 'own-plugin' } },
      'a?list=true': { keys: ['', '../db/creds/admin', 'failing', 'gone'] },
      'a/failing': 500,
    };
    const comparison = await compareServers(await serve(responses), await serve(responses));
    expect(comparison.failures.map(({ object }) => object)).toEqual([
      'a/',
      'a/../db/creds/admin',
      'a/failing',
      'a/gone',
      'b/',
    ]);
    expect(comparison.parts).toContainEqual({ name: 'a/', equal: 0, different: 0, failed: 4, ignored: 0 });
    expect(JSON.stringify([asked, comparison])).not.toMatch(/v1\/db|canary/);
  });

  it.each([
    ["keys haven't been configured yet", []],
    ['plugin not found in the catalog', ['a/config/ca']],
    ['the storage table does not exist', ['a/config/ca']],
  ])('takes the error %j for a missing object only if it means that', async (error, unreadable) => {
    const responses = { 'sys/mounts': { 'a/': { type: 'ssh' } }, 'a/config/ca': error };
    const { failures } = await compareServers(await serve(responses), await serve(responses));
    expect(failures.map(({ object }) => object)).toEqual(unreadable);
  });

  it('reads nothing in a mount that has another type in Coffer', async () => {
    const target = await serve({ 'sys/mounts': { 'a/': { type: 'database' } } });
    const { differences } = await compareServers(await serve(kv), target);
    expect(differences).toEqual([{ object: 'sys/mounts/a/', kind: 'changed', fields: ['type'] }]);
    expect(asked.filter((url) => /^\/v1\/a\b/.test(url))).toEqual([]);
  });

  it('says which server went away', async () => {
    let hours = 0;
    jest.spyOn(systemClock, 'monotonicMs').mockImplementation(() => hours++ * 3_600_000);
    const [good, bad] = [await serve(kv), await serve({ ...kv, 'a?list=true': 0 })];
    await expect(compareServers(bad, good)).rejects.toMatchObject({ name: 'SourceError' });
    await expect(compareServers(good, bad)).rejects.toMatchObject({ name: 'ConnectionError' });
  });
});
