import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import { RawSource } from './raw-source.ts';

const ENTRIES = new Map([
  ['core/mounts', 'Gpacked'],
  ['logical/1/a', '{}'],
  ['logical/1/folder/', 'slash'],
  ['logical/1/folder/b', 'x'],
  ['logical/2//b', 'x'],
  ['sys/policy/app', 'y'],
  ['up/../b', 'z'],
]);

/** While it is set, the response to every request. */
let substitute: { readonly status: number; readonly body: string } | undefined;

/** Answers as `sys/raw` does, or 404 to all where it is turned off. */
function rawServer(isOn: boolean): Server {
  return createServer((request, response) => {
    if (substitute) return void response.writeHead(substitute.status).end(substitute.body);
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://x');
    const path = decodeURIComponent(pathname.slice('/v1/sys/raw/'.length));
    const isList = searchParams.get('list') === 'true';
    const folder = path === '' || path.endsWith('/') ? path : `${path}/`;
    const names = [...ENTRIES.keys()].filter((key) => key.startsWith(folder)).map((key) => key.slice(folder.length));
    const keys = [...new Set(names.map((name) => name.replace(/\/.*/, '/')))];
    const value = Buffer.from(ENTRIES.get(path) ?? '').toString('base64');
    const isThere =
      isOn && (isList ? keys.length > 0 : ENTRIES.has(path) && searchParams.get('compressed') === 'false');
    response.writeHead(isThere ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(isThere ? { data: isList ? { keys } : { value } } : { errors: [] }));
  });
}

describe('RawSource', () => {
  let server: Server;
  const open = async (isOn: boolean): Promise<RawSource> => {
    server = rawServer(isOn);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const settings = { address, token: 'root', skipVerify: false, timeoutMs: 10_000, retriesMax: 0 };
    return RawSource.open(new ApiClient(settings));
  };
  afterEach(() => {
    substitute = undefined;
    server.close().closeAllConnections();
  });

  it('finds the entries of all folders, and reads them as they are stored', async () => {
    const source = await open(true);
    // A folder that nobody can ask for is left as it is.
    expect(source.keys).toEqual([...ENTRIES.keys()].map((key) => key.replace(/(\.\.|\/)\/b$/, '$1/')));
    expect(Buffer.from((await source.get('core/mounts')) ?? []).toString()).toBe('Gpacked');
    await source.close();
  });

  it('reads a key that ends in a slash, and fails for one that no request can name', async () => {
    const source = await open(true);
    expect(Buffer.from((await source.get('logical/1/folder/')) ?? []).toString()).toBe('slash');
    await expect(source.get('logical/2//')).rejects.toThrow('Import a snapshot');
  });

  it('gives nothing for an entry that vanished since it was listed', async () => {
    const source = await open(true);
    await expect(source.get('logical/1/gone')).resolves.toBeUndefined();
  });

  it.each([
    [404, '404 page not found'],
    [404, '{"message":"no route"}'],
    [404, '{"errors":["unsupported path"]}'],
    [200, '{}'],
    [200, 'null'],
    [204, ''],
  ])('does not take the response %d %s for a deletion', async (status, body) => {
    const source = await open(true);
    substitute = { status, body };
    await expect(source.get('logical/1/a')).rejects.toMatchObject({ code: 'unreadable' });
    await expect(source.running.list()).rejects.toMatchObject({ code: 'unreadable' });
  });

  it.each([
    [{ is_self: true, raft_applied_index: 7 }, 7],
    [{ is_self: false, raft_applied_index: 7 }, undefined],
    [{ is_self: true }, undefined],
  ])('takes the Raft index from the active node only: %j', async (leader, index) => {
    const source = await open(true);
    substitute = { status: 200, body: JSON.stringify(leader) };
    await expect(source.running.index()).resolves.toBe(index);
  });

  it('says what to turn on where there is no such endpoint', async () => {
    await expect(open(false)).rejects.toThrow('raw_storage_endpoint = true');
  });
});
