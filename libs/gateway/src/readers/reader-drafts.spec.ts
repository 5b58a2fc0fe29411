import { jest } from '@jest/globals';
import { createSecretKey } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE, field } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { Drafted, Licence, Pipeline, Rendered, Settled } from '@coffer/core-pipeline';
import { Drafter } from '@coffer/core-pipeline/drafter';
import { Listener } from '../listener.ts';
import type { ListenerOptions } from '../listener-options.ts';
import { BASE, opened } from '../open-listener.fixture.ts';
import { RequestHandler } from '../request-handler.ts';
import { readerBeside } from './beside.fixture.ts';
import { draft } from './echo-draft.fixture.ts';

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await pause(1);
};
const post = (body = '{"a":"ä"}', name = 'a', more = ''): string =>
  `POST /v1/kv/${name} HTTP/1.1\r\nHost: x\r\n${more}Content-Length: ${String(Buffer.byteLength(body))}\r\n\r\n${body}`;
const OK: Rendered = { status: 200, headers: { by: 'draft' }, body: undefined };

function licenceFor(request: Request, bytes: number): Licence {
  const terms: Licence['terms'] = {
    module: draft.module,
    fields: { name: field.name('Name.') },
    arbitraryFields: true,
    restName: 'name',
    mountType: 'kv',
    storagePrefix: 'logical/kv/',
    options: {},
    dataFormat: 3,
    caller: undefined,
    status: 200,
    key: { term: 1, cipherKey: createSecretKey(new Uint8Array(32)) },
    records: new SharedArrayBuffer(5 << 20),
  };
  const basis = { since: 0n, slots: [], untilMs: Number.POSITIVE_INFINITY };
  return { request, base: 'kv/', folder: 'kv/', terms, basis, bytes } as unknown as Licence;
}

/** A node that licenses each write, with a thread beside it. */
async function open(options: Partial<ListenerOptions> = {}) {
  const node = {
    whole: 0,
    /** Of each licence. */
    bytes: 1000,
    drafts: [] as Drafted[],
    settle: (drafts: readonly Drafted[]): Promise<Settled<Drafted>> =>
      Promise.resolve({ answered: drafts, rendered: OK }),
  };
  const pipeline = {
    handle: (request: Request) => {
      node.whole++;
      const makeLicence = (): Licence => licenceFor(request, node.bytes);
      return { status: 200, headers: { by: 'whole' }, body: '{}\n', makeLicence };
    },
    drafts: { commit: (_: Licence, drafts: Drafted[]) => (node.drafts.push(...drafts), node.settle(drafts)) },
    bodyForm: () => 'parsed',
    saltedIdAtOnce: () => undefined,
    sealed: false,
  } as unknown as Pipeline;
  const namespaces = { resolve: (_: string, path: string) => ({ namespace: ROOT_NAMESPACE, path }) };
  const handler = new RequestHandler(
    { pipeline, namespaces, clock: systemClock, random: systemRandom, log: silentLog },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000, jsonLimits: { depthMax: 2, membersMax: 9 } },
  );
  const listener = new Listener(handler, () => undefined, { ...BASE, leanFront: true, ...options });
  await listener.open();
  opened.push(listener);
  listener.relieveBy({ isStanding: false, drafts: true, isWanted: () => false, take: () => undefined });
  const { port, link } = await readerBeside(listener);
  const client = (localAddress = '127.0.0.1') => {
    const socket = connect({ port, host: '127.0.0.1', localAddress, noDelay: true }).on('error', () => undefined);
    let heard = '';
    socket.setEncoding('utf8').on('data', (text: string) => (heard += text));
    const ask = async (text = post()): Promise<string> => {
      heard = '';
      socket.write(text);
      await until(() => heard.endsWith('}\n') || socket.closed);
      return heard;
    };
    return { socket, ask };
  };
  const drafting = async (address?: string) => {
    const made = client(address);
    while (!(await made.ask()).includes('by: draft'));
    node.whole = node.drafts.length = 0;
    return made;
  };
  /** Commits wait until it is called. */
  const hold = (): (() => void) => {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    node.settle = (drafts) => promise.then(() => ({ answered: drafts, rendered: OK }));
    return () => resolve(undefined);
  };
  return { node, listener, link, client, drafting, hold };
}

describe('a write in a reader thread', () => {
  it('comes to the main thread as a draft, and is answered behind its commit', async () => {
    const { node, drafting } = await open();
    const answer = await (await drafting()).ask(post('{"a":"€"}', 'b%20c'));
    const [, length, body = ''] = /content-length: (\d+)\r\nDate: [^]*?\r\n\r\n([^]*)/.exec(answer) ?? [];
    expect([Number(length), node.whole]).toEqual([Buffer.byteLength(body), 0]);
    expect(JSON.parse(body)).toMatchObject({ request_id: node.drafts[0]?.requestId, data: { a: '€' } });
    const ops = [{ key: 'logical/kv/b c' }, { kind: 'delete', key: 'logical/kv/b c/old' }];
    expect(node.drafts).toMatchObject([{ rest: 'b c', ops }]);
  });

  it.each([
    ['another header', post('{}', 'a', 'X-Vault-Token: other\r\n')],
    ['another folder', post().replace('/kv/', '/kw/')],
    ['a query', post('{}', 'a?b=c')],
    ['a body above the listener’s limit', post(`{"a":"${'x'.repeat(100)}"}`)],
    ['JSON above the listener’s limit', post('{"a":{"b":{}}}')],
  ])('is no draft with %s', async (_, text) => {
    const { node, drafting } = await open();
    await (await drafting()).ask(text);
    expect(node.drafts).toEqual([]);
  });

  it('is no draft from another address', async () => {
    const { node, drafting, client } = await open();
    await drafting();
    const { ask } = client('127.0.0.2');
    for (let count = 0; count < 2; count++) expect(await ask()).toContain('by: whole');
    expect(node.drafts).toEqual([]);
  });

  it('goes the whole way where it was not written, and not where it may be', async () => {
    const { node, drafting } = await open();
    const { ask } = await drafting();
    node.settle = () => Promise.resolve({ answered: [], rendered: OK });
    expect(await ask()).toContain('by: whole');
    node.settle = (answered) =>
      Promise.resolve({ answered, rendered: { status: 503, headers: {}, body: '{"errors":[]}\n' } });
    expect(await ask()).toMatch(/^HTTP\/1.1 503[^]*content-length: 14[^]*\{"errors":\[\]\}\n$/);
    expect(node.whole).toBe(1);
  });

  it('keeps its connection while its commit takes longer than a client may rest', async () => {
    const { drafting, hold } = await open({ idleTimeoutMs: 100 });
    const { ask } = await drafting();
    void pause(2500).then(hold());
    expect(await ask()).toContain('by: draft');
  });

  it('is answered, as the last one, where its listener closes meanwhile', async () => {
    const { node, listener, drafting, hold } = await open();
    const { ask, socket } = await drafting();
    const letGo = hold();
    const answer = ask();
    await until(() => node.drafts.length > 0);
    await listener.sendAway(0);
    const closed = [listener.close(5000), once(socket, 'close')];
    await pause(20);
    letGo();
    expect(await answer).toMatch(/by: draft[^]*Connection: close/);
    await Promise.all(closed);
  });

  it('takes turns with those of other addresses', async () => {
    const { node, drafting } = await open();
    const flood = [];
    while (flood.length < 60) flood.push(await drafting());
    const other = await drafting('127.0.0.2');
    await Promise.all([...flood.map(({ ask }) => ask()), other.ask(post('{}', 'other'))]);
    const first = node.drafts.slice(0, 33).map(({ rest }) => rest);
    expect([node.drafts.length, first.includes('other')]).toEqual([61, true]);
  });

  it('goes the whole way where 256 are under way', async () => {
    const { node, link, drafting, client, hold } = await open();
    const first = await drafting();
    const clients = Array.from({ length: 260 }, () => client());
    for (const { ask } of clients) await ask();
    const [letGo, whole] = [hold(), node.whole];
    const answers = clients.map(({ ask }) => ask());
    await until(() => node.drafts.length + node.whole - whole === 260);
    // Also where their clients are gone.
    for (const { socket } of clients) socket.resetAndDestroy();
    await until(() => link.count === 1);
    expect([await first.ask(), node.drafts.length]).toEqual([expect.stringContaining('by: whole'), 256]);
    letGo();
    await Promise.all(answers);
  });
});

describe('licences in a thread', () => {
  it('are dropped two minutes after the first', async () => {
    const after = jest.spyOn(systemClock, 'after');
    const { node, drafting } = await open();
    const { ask } = await drafting();
    after.mock.calls.findLast(([ms]) => ms === 120_000)?.[1]();
    after.mockRestore();
    await pause(20);
    expect(await ask()).toContain('by: whole');
    expect(node.drafts).toEqual([]);
  });

  it('are dropped also while their code is being loaded', async () => {
    const { link, client } = await open();
    const hear = jest.spyOn(link, 'hear');
    const load = Drafter.load.bind(Drafter);
    const loading = jest.spyOn(Drafter, 'load').mockImplementation((terms) => {
      link.forget();
      return pause(10).then(() => load(terms));
    });
    const { ask } = client();
    for (let count = 0; count < 12; count++) await ask().then(() => pause(20));
    const kinds = hear.mock.calls.flatMap(([batch]) => batch.map(([kind]) => kind));
    loading.mockRestore();
    expect(kinds).not.toContain('drafted');
  });

  it('are few where they are large', async () => {
    const { node, client } = await open();
    node.bytes = 3 << 20;
    const [first, second] = [post('{}', 'a', 'A: 1\r\n'), post('{}', 'a', 'A: 2\r\n')];
    const { ask } = client();
    for (const text of [first, second]) while (!(await ask(text)).includes('by: draft'));
    const learned = jest.spyOn(Drafter.prototype, 'draft');
    await ask(first);
    expect(learned).not.toHaveBeenCalled();
    learned.mockRestore();
  });

  it('are none where answers have a time limit', async () => {
    const { node, client } = await open({ writeTimeoutMs: 60_000 });
    const { ask } = client();
    for (let count = 0; count < 12; count++) await ask().then(() => pause(20));
    expect(node.whole).toBe(12);
  });
});
