import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { FlagValues } from '../flags.ts';
import { clientSettings } from '../http-flags.ts';
import { Printer } from '../output/printer.ts';
import { tokenListCommands } from './token-list.ts';

describe('the list of tokens', () => {
  /** What the server says of the accessor `b`. */
  let other: readonly [status: number, body: unknown];
  let first: Readonly<Record<string, unknown>> = { accessor: 'a' };
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const text = Buffer.concat(chunks).toString('utf8');
      const [status, body] = text.includes('"b"') ? other : [200, { data: first }];
      response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body));
    });
  });
  // Node's parser does not know LIST.
  server.on('clientError', (_error, socket) => {
    const keys = JSON.stringify({ data: { keys: ['a', 'b'] } });
    socket.end(`HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ${String(keys.length)}\r\n\r\n${keys}`);
  });
  beforeAll(() => new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve())));
  afterAll(() => new Promise((resolve) => server.close(resolve)));

  async function listed(given: ReadonlyMap<string, readonly string[]> = new Map()): Promise<unknown> {
    let out = '';
    const add = (more: string): void => void (out += more);
    const flags = new FlagValues(given);
    const env = { VAULT_ADDR: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}` };
    const client = new ApiClient(clientSettings(flags, env, 'root'));
    const print = new Printer('json', undefined, { out: add, exact: add, err: add }, undefined);
    await tokenListCommands[0]?.run({ client, flags, print } as unknown as CommandContext);
    return JSON.parse(out);
  }

  it('leaves out what ended while it was made', async () => {
    other = [400, { errors: ['invalid accessor'] }];
    expect(await listed()).toEqual([{ accessor: 'a' }]);
  });

  it('includes the tokens of entities that were merged into the owner', async () => {
    // The mock returns this for the entity, too.
    first = { accessor: 'a', entity_id: 'another', merged_entity_ids: ['absorbed'] };
    other = [200, { data: { accessor: 'b', entity_id: 'absorbed' } }];
    expect(await listed(new Map([['owner', ['0'.repeat(36)]]]))).toMatchObject([{ accessor: 'b' }]);
  });

  it('shows those that nobody uses: a token without a known use is as idle as it is old', async () => {
    const now = new Date().toISOString();
    first = { accessor: 'a', issue_time: '2026-01-01T00:00:00Z', last_used_time: now };
    const idle = new Map([['unused-for', ['24h']]]);
    for (const [token, isIdle] of [
      [{ accessor: 'b', issue_time: '2026-01-01T00:00:00Z', last_used_time: null }, true],
      [{ accessor: 'b', issue_time: '2026-01-01T00:00:00Z', last_used_time: '2026-01-02T00:00:00Z' }, true],
      [{ accessor: 'b', issue_time: now, last_used_time: null }, false],
    ] as const) {
      other = [200, { data: token }];
      expect(await listed(idle)).toEqual(isIdle ? [token] : []);
    }
  });

  it.each([403, 500])('is not shown without tokens that could not be looked up: %d', async (status) => {
    other = [status, { errors: ['permission denied'] }];
    await expect(listed()).rejects.toThrow(/^Error looking up tokens: [^]*permission denied/);
  });
});
