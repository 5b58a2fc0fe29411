import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { ImportNews } from '@coffer/server/import-messages';
import { Importer } from './importer.ts';

/** The storage of a server with one policy. */
const ENTRIES: Readonly<Record<string, unknown>> = {
  'core/mounts': { entries: [{ type: 'system', uuid: 'old', path: 'sys/' }] },
  'policy-app': { Raw: 'path "a" {}' },
};

const storageOf =
  (entries: Readonly<Record<string, unknown>>): RequestListener =>
  (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://old');
    const key = decodeURIComponent(pathname.slice('/v1/sys/raw'.length).replace(/^\//, ''));
    const value = Buffer.from(JSON.stringify(entries[key] ?? null)).toString('base64');
    const folder = key === '' ? '' : `${key}/`;
    const keys = Object.keys(entries).flatMap((each) => (each.startsWith(folder) ? [each.slice(folder.length)] : []));
    const data = searchParams.has('list') ? { keys } : { value };
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ data }));
  };

describe('Importer', () => {
  let folder: string;
  const servers: Server[] = [];
  /** What this cluster was asked. */
  const asked: string[] = [];
  beforeEach(() => {
    asked.length = 0;
    folder = mkdtempSync(join(tmpdir(), 'coffer-importer-'));
  });
  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections();
    rmSync(folder, { recursive: true, force: true });
  });
  const listen = async (listener: RequestListener, at: string | number): Promise<Server> => {
    const server = createServer(listener);
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(at, resolve));
    return server;
  };
  /** Reads a server, and runs where that goes well. */
  const newsOf = async (source: RequestListener): Promise<readonly ImportNews[]> => {
    const api = join(folder, 'api');
    await listen(({ method = '', url = '' }, response) => {
      asked.push(`${method} ${url}`);
      response.writeHead(200).end('{"data":{"secret":["kv"],"pages":[]}}');
    }, api);
    const { port } = (await listen(source, 0)).address() as AddressInfo;
    const told: ImportNews[] = [];
    const ended = Promise.withResolvers<void>();
    const importer = new Importer(Readable.from([]), async (news) => {
      told.push(news);
      if (news.kind === 'ready') importer.take({ kind: 'run', hold: true, dryRun: false });
      if (news.kind === 'done' || news.kind === 'failed') ended.resolve();
      await Promise.resolve();
    });
    const address = `http://127.0.0.1:${String(port)}`;
    importer.take({ kind: 'server', api, address, token: 'theirs', caCert: undefined });
    await ended.promise;
    return told;
  };

  it('reads, waits for a person, and takes over', async () => {
    const told = await newsOf(storageOf(ENTRIES));
    const kinds = told.map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind !== 'part' && kind !== 'result')).toEqual(['surveying', 'ready', 'done']);
    expect(kinds.indexOf('result')).toBeGreaterThan(kinds.indexOf('ready'));
    expect(JSON.stringify(told)).toContain('unrecognized data (policy-app)');
  });

  it('asks this cluster for nothing out of the place of an import', async () => {
    const mounts = { entries: [{ type: 'system', uuid: '../../database/creds/admin', path: 'sys/' }] };
    const told = await newsOf(storageOf({ 'core/mounts': mounts }));
    expect(asked).toEqual([]);
    expect(told).toEqual([
      { kind: 'failed', error: expect.stringContaining('the system mount has an invalid UUID') as unknown },
    ]);
  });

  it('leaves secrets behind that would be written elsewhere, and says so', async () => {
    const first = { type: 'kv', uuid: 'kv', path: 'first/', accessor: 'kv_1', config: {}, options: null };
    const open = { ...first, uuid: 'open', path: 's' };
    const told = await newsOf(
      storageOf({
        'core/mounts': { entries: [{ type: 'system', uuid: 'old', path: 'sys/' }, first, open] },
        'logical/kv/a': { b: 'c' },
        'logical/kv/../sys/policy/x': { policy: 'all' },
        'logical/open/ys/policy/y': { policy: 'all' },
        // What a client asks for instead.
        'logical/sys/policy/x': { policy: 'all' },
      }),
    );
    expect(told.at(-1)).toEqual({ kind: 'done' });
    expect(asked).toContain('GET /v1/first/a');
    expect(asked.filter((each) => each.includes('policy'))).toEqual([]);
    expect(JSON.stringify(told)).toContain('"what":"../sys/policy/x"');
  });

  it('follows nobody to another server', async () => {
    const tokens: unknown[] = [];
    const other = await listen(({ headers }, response) => {
      tokens.push(headers['x-vault-token']);
      response.writeHead(200).end('{"data":{"keys":[]}}');
    }, 0);
    const address = `http://127.0.0.1:${String((other.address() as AddressInfo).port)}`;
    const failure = 'the server redirects requests: give the address of its active node';
    const redirect =
      (to: string): RequestListener =>
      (_, response) =>
        void response.writeHead(307, { location: address + to }).end();
    expect(await newsOf(redirect('/v1/sys/raw/core?list=true'))).toEqual([
      { kind: 'failed', error: `${failure}: ${address}` },
    ]);
    rmSync(join(folder, 'api'), { force: true });
    expect(await newsOf(redirect('/salaries'))).toEqual([{ kind: 'failed', error: failure }]);
    expect(tokens).toEqual([]);
  });

  it.each([
    [403, 'it rejects the token: expected its root token'],
    [400, 'it returned status 400'],
  ])('shows nothing that the source answers (%i)', async (status, reason) => {
    const told = await newsOf((_, response) => void response.writeHead(status).end('<p>the salaries</p>'));
    expect(told).toEqual([{ kind: 'failed', error: `the source server cannot be read: ${reason}` }]);
  });
});
