import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { parseFlags } from '../flags.ts';
import { Printer } from '../output/printer.ts';
import { expiring } from './expiring.ts';

const DAY_MS = 86_400_000;
const inDays = (days: number): string => new Date(Date.parse('2099-01-01') + days * DAY_MS).toISOString();
const ending = (name: string, days: number) => ({ common_name: name, not_after: inDays(days) });

/** Three mounts, of which the token may not ask one and another has nothing that ends. */
const ANSWERS: Readonly<Record<string, readonly [number, object]>> = {
  '/v1/sys/internal/ui/mounts': [
    200,
    {
      data: { secret: { 'kv/': { type: 'kv' }, 'a/': { type: 'pki' }, 'b/': { type: 'pki' }, 'c/': { type: 'pki' } } },
    },
  ],
  '/v1/a/certs/expiring': [200, { data: { key_info: { '0a': ending('late', 9), '0b': ending('', 2) } } }],
  '/v1/b/certs/expiring': [403, { errors: ['permission denied'] }],
  '/v1/c/certs/expiring': [404, { errors: [] }],
  '/v1/d/certs/expiring': [404, { errors: ['no handler for route'] }],
};

describe('pki expiring', () => {
  let server: Server;
  const asked: string[] = [];
  beforeAll(async () => {
    server = createServer((request, response) => {
      const [path = '', query = ''] = (request.url ?? '').split('?');
      asked.push(query);
      const [status, body] = ANSWERS[path] ?? [404, { errors: [] }];
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
    // On a busy machine it would close a resting connection just as the next request is sent.
    server.keepAliveTimeout = 0;
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  afterAll(() => void server.close().closeAllConnections());

  async function run(format: 'json' | 'table', args: readonly string[], words: readonly string[] = []) {
    let [out, errors] = ['', ''];
    const streams = {
      out: (text: string) => void (out += text),
      exact: () => undefined,
      err: (text: string) => void (errors += text),
    };
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const settings = { address, token: 'root', skipVerify: false, timeoutMs: 10_000, retriesMax: 0 };
    const client = new ApiClient(settings);
    const { flags } = parseFlags(words, [{ name: 'within', kind: 'text', help: '' }]);
    const context = { args, client, probe: client, flags, print: new Printer(format, undefined, streams, undefined) };
    await expiring(context as unknown as CommandContext);
    return { out, errors };
  }

  it('asks all mounts, and says which it may not', async () => {
    const { out, errors } = await run('json', [], ['-within=30d']);
    expect((JSON.parse(out) as readonly object[]).map((one) => Object.values(one).slice(0, 3))).toEqual([
      ['a', '0b', ''],
      ['a', '0a', 'late'],
    ]);
    expect(errors).toBe('b: the token may not list certs/expiring\n');
    expect(asked).toContain('last=true&list=true&within=30d');
  });

  it('prints a list below the months', async () => {
    const { out } = await run('table', ['a/']);
    expect(out).toMatch(/^ +\w+ \d{4}/);
    expect(out).toMatch(/2099-01-03 00:00 +\d+ +0b +a\n2099-01-10 00:00 +\d+ +late +a\n$/);
    expect((await run('table', ['c'])).out).toContain('No certificate expires in this period.');
  });

  it('fails for a mount that was named and does not answer', async () => {
    await expect(run('json', ['b'])).rejects.toThrow('Cannot list the certificates of b');
    await expect(run('json', ['d'])).rejects.toThrow('Cannot list the certificates of d');
    await expect(run('json', [], ['-within=500d'])).rejects.toThrow('400d at most');
  });
});
