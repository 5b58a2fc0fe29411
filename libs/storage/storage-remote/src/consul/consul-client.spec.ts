import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { ConsulClient } from './consul-client.ts';

let server: Server | undefined;
let client: ConsulClient | undefined;

afterEach(() => {
  client?.close();
  server?.close();
  server?.closeAllConnections();
});

async function clientOf(answer: RequestListener, clock: Clock = systemClock): Promise<ConsulClient> {
  const listening = (server = createServer(answer));
  await new Promise<void>((resolve) => listening.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${String((listening.address() as AddressInfo).port)}`;
  return (client = new ConsulClient({ url, requestMsMax: 5000 }, clock, silentLog));
}

it('watches from the last index on, and anew where it went back', async () => {
  const indexes = [7, 9, 9, 3, 4];
  const asked: (string | null)[] = [];
  let told = 0;
  const over = Promise.withResolvers<void>();
  const consul = await clientOf(({ url = '' }, response) => {
    asked.push(new URL(url, 'http://x').searchParams.get('index'));
    const index = indexes.shift();
    // The last one waits for a change.
    if (index === undefined) over.resolve();
    else response.writeHead(404, { 'x-consul-index': String(index) }).end();
  });
  consul.watch('a', () => told++);
  await over.promise;
  expect(asked).toEqual(['0', '7', '9', '9', '0', '4']);
  expect(told).toBe(4);
});

it.each([{}, { 'x-consul-index': '0' }])('pauses before it watches again where it is told %j', async (headers) => {
  const next = Promise.withResolvers<string>();
  let asked = 0;
  const after: Clock['after'] = (ms, run) => {
    if (ms === 1000) next.resolve('paused');
    return systemClock.after(ms, run);
  };
  const consul = await clientOf(
    (_, response) => {
      if (++asked > 1) next.resolve('asked at once');
      response.writeHead(200, headers).end('[]');
    },
    { ...systemClock, after },
  );
  consul.watch('a', () => undefined);
  expect(await next.promise).toBe('paused');
});

/** A transaction that Consul rolls back for this reason. */
async function rolledBack(why: string): Promise<unknown> {
  const consul = await clientOf((_, response) => {
    response.writeHead(409).end(JSON.stringify({ Results: null, Errors: [{ OpIndex: 0, What: why }] }));
  });
  return consul.txn([{ Verb: 'check-not-exists', Key: 'a' }]);
}

it.each([
  'failed to set key "a", index is stale',
  'failed index check for key "a", current modify index 7 != 5',
  'failed to check index, key "a" doesn\'t exist',
  'key "a" exists',
])('takes for a comparison that failed: %s', async (why) => {
  expect(await rolledBack(why)).toBeUndefined();
});

it.each([
  "Permission denied: token with AccessorID '7' lacks permission 'key:write' on \"exists\"",
  'failed to lock key "index is stale" due to lock delay',
  'failed kvs lookup: failed index check',
])('takes for a refusal, whatever the key is named: %s', async (why) => {
  await expect(rolledBack(why)).rejects.toMatchObject({ name: 'StorageError', code: 'disk' });
});

it('takes a list that Consul says it has filtered for a denial', async () => {
  const consul = await clientOf((_, response) => {
    response.writeHead(200, { 'x-consul-results-filtered-by-acls': 'true' }).end('["a/b="]');
  });
  await expect(consul.keys('a/', true)).rejects.toMatchObject({ repair: 'permissions' });
});

/** Lists a prefix with one key, at a Consul that responds so to the question about the token's rights. */
async function listed(status: number, text: string, asked: string[] = []): Promise<readonly string[]> {
  const consul = await clientOf(({ method = '' }, response) => {
    asked.push(method);
    if (method === 'GET') response.end('["a/b="]');
    else response.writeHead(status).end(text);
  });
  return consul.keys('a/', true);
}

it.each([
  [200, '[{"Allow":true}]'],
  [401, 'ACL support disabled'],
])('confirms a list with one more request (%i %s)', async (status, text) => {
  const asked: string[] = [];
  expect(await listed(status, text, asked)).toEqual(['a/b=']);
  expect(asked).toEqual(['GET', 'POST']);
});

it.each([401, 403, 404, 405])('trusts no list if a proxy blocks its confirmation with status %i', async (status) => {
  await expect(listed(status, 'blocked')).rejects.toThrow('must pass POST /v1/internal/acl/authorize');
});

it.each([
  [403, 'permissions'],
  [404, 'store'],
  [429, 'capacity'],
  [503, 'capacity'],
])('passes on the reason of status %i, and blames the %s', async (status, repair) => {
  const consul = await clientOf((_, response) => void response.writeHead(status).end('rate limit exceeded'));
  const message = expect.stringContaining('rate limit exceeded') as string;
  await expect(consul.txn([{ Verb: 'get-tree', Key: 'a' }])).rejects.toMatchObject({ repair, message });
});
