import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Namespaces } from '@coffer/core-api';
import { ChangeTable } from '@coffer/core-pipeline/change-table';
import type { AskedAgain, GivenAgain, KeptAnswer, Pipeline } from '@coffer/core-pipeline';
import { Listener } from '../listener.ts';
import { BASE } from '../open-listener.fixture.ts';
import { RequestHandler } from '../request-handler.ts';
import { readerBeside } from './beside.fixture.ts';
import type { ReaderBeside } from './beside.fixture.ts';

const ID = /"request_id":"([^"]+)"/g;
const get = (path: string, more = ''): string =>
  `GET /v1/${path} HTTP/1.1\r\nHost: x\r\nX-Vault-Token: t\r\n${more}\r\n`;

/** A node that keeps its answers, as long as a test wants. */
class Node {
  kept: KeptAnswer | undefined = keep('first');
  /** Before it says whether an answer may be given again. */
  waits: Promise<void> | undefined;
  /** Requests that came the whole way. */
  readonly handled: string[] = [];
  /** Requests that were answered as before; `by` says who wrote the answer. */
  readonly again: { readonly id: string; readonly by: 'main' | 'reader'; readonly remotePort: number }[] = [];
  readonly changes = new ChangeTable();
  /** Whether readers may answer without asking. */
  isFree = false;
  /** What they are told of the newest state, each time that they ask. */
  readonly newest: MaybePromise<boolean>[] = [];
  /** Reads that they say they have answered. */
  free = 0;

  answerAgain({ newId, only, connection: { remotePort } }: AskedAgain): MaybePromise<GivenAgain | undefined> {
    const give = (): GivenAgain | undefined => {
      const { kept, isFree } = this;
      if (!kept || (only && only !== kept)) return undefined;
      const id = newId();
      this.again.push({ id, by: only ? 'reader' : 'main', remotePort });
      return { ...kept.rendered, body: `{"request_id":"${id}"${kept.rest}`, kept, isFree, isFreeOnceRecorded: isFree };
    };
    return this.waits ? this.waits.then(give) : give();
  }
}

const keep = (value: string): KeptAnswer =>
  ({
    run: { route: { mount: { entry: { accessor: 'kv_1' } } } },
    rendered: { status: 200, headers: { a: 'b' } },
    rest: `,"data":"${value}"}\n`,
    basis: { since: 0n, slots: [1, 2], untilMs: Number.POSITIVE_INFINITY },
  }) as unknown as KeptAnswer;

const listeners: Listener[] = [];
const beside: ReaderBeside[] = [];
afterEach(async () => {
  for (const { link } of beside.splice(0)) link.retire();
  await Promise.all(listeners.splice(0).map((listener) => listener.close(0)));
});

async function open(): Promise<{ readonly node: Node; readonly listener: Listener } & ReaderBeside> {
  const node = new Node();
  const pipeline = {
    answerAgain: (asked: AskedAgain) => node.answerAgain(asked),
    findFree: () => (node.changes.isAlone ? node.kept : undefined),
    record: () => undefined,
    hasNewest: () => node.changes.isAlone || (node.newest.shift() ?? false),
    answeredFreely: (_: string, { times }: { times: number }) => void (node.free += times),
    handle: ({ path }: { path: string }) => {
      node.handled.push(path);
      return { status: 200, headers: {}, body: `{"request_id":"whole"}\n` };
    },
    bodyForm: () => 'parsed',
    saltedIdAtOnce: () => undefined,
    isKnown: () => Promise.resolve(true),
    sealed: false,
  } as unknown as Pipeline;
  const namespaces = { resolve: (path: string, rest: string) => ({ namespace: { id: path, path }, path: rest }) };
  const handler = new RequestHandler(
    {
      pipeline,
      namespaces: namespaces as unknown as Namespaces,
      clock: systemClock,
      random: systemRandom,
      log: silentLog,
    },
    { bodyBytesMax: 2000, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 },
  );
  const listener = new Listener(handler, (_, response) => response.end('page'), { ...BASE, leanFront: true });
  await listener.open();
  listeners.push(listener);
  const made = await readerBeside(listener, undefined, node.changes);
  beside.push(made);
  return { node, listener, ...made };
}

/** A client that sends its next request when it has the answer to the last one. */
class Client {
  readonly #socket: Socket;
  #heard = '';

  constructor(port: number) {
    this.#socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#socket.on('data', (piece: Buffer) => (this.#heard += piece.toString('latin1'))).on('error', () => undefined);
  }

  async ask(text: string, answers = 1): Promise<string> {
    this.#heard = '';
    this.#socket.write(text);
    while (this.#heard.split('"request_id"').length <= answers || !this.#heard.endsWith('}\n'))
      await new Promise((next) => setTimeout(next, 1));
    return this.#heard;
  }

  end(): Promise<void> {
    return new Promise((resolve) => this.#socket.once('close', () => resolve()).destroy());
  }
}

/** Until the reader knows the answer. */
async function taught(client: Client): Promise<void> {
  for (let count = 0; count < 2; count++) await client.ask(get('a'));
}

const idsIn = (heard: string): readonly (string | undefined)[] => [...heard.matchAll(ID)].map(([, id]) => id);
const withoutChanging = (heard: string): string => heard.replace(/^Date: .*$/m, '').replace(ID, '');

describe('a reader', () => {
  it('gives an answer again that the main thread has given, under the id that the main thread tells', async () => {
    const { node, port } = await open();
    const client = new Client(port);
    const first = await client.ask(get('a'));
    await client.ask(get('a'));
    const third = await client.ask(get('a'));
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main', 'reader']);
    expect(idsIn(third)).toEqual([node.again[2]?.id]);
    expect(withoutChanging(third)).toBe(withoutChanging(first));
    expect(node.again[2]?.remotePort).toBe(node.again[0]?.remotePort);
    expect(node.handled).toEqual([]);
    await client.end();
  });

  it('passes on what the main thread wants to answer itself', async () => {
    const { node, port } = await open();
    const client = new Client(port);
    await taught(client);
    node.kept = keep('second');
    expect(await client.ask(get('a'))).toContain('"second"');
    node.kept = undefined;
    expect(await client.ask(get('a'))).toContain('"whole"');
    expect(node.handled).toEqual(['a']);
    await client.end();
  });

  it('passes on all but the very bytes that it knows, and goes on with those', async () => {
    const { node, port } = await open();
    const client = new Client(port);
    await taught(client);
    const asked = node.again.length;
    await client.ask(get('a') + get('a'), 2);
    await client.ask(get('a', 'A: b\r\n'));
    await client.ask(get('b'));
    expect(node.again.slice(asked).map(({ by }) => by)).toEqual(['main', 'main', 'main', 'main']);
    await client.ask(get('a'));
    expect(node.again.at(-1)?.by).toBe('reader');
    await client.end();
  });

  it('answers in the order of the requests, also while the main thread takes its time', async () => {
    const { node, port } = await open();
    const client = new Client(port);
    await taught(client);
    let go = (): void => undefined;
    node.waits = new Promise((resolve) => (go = resolve));
    const heard = client.ask(get('a'), 3);
    await new Promise((next) => setTimeout(next, 5));
    const more = client.ask(get('b') + get('a'), 3);
    await new Promise((next) => setTimeout(next, 5));
    node.waits = undefined;
    go();
    await Promise.all([heard, more]);
    expect(idsIn(await more)).toEqual(node.again.slice(-3).map(({ id }) => id));
    await client.end();
  });

  it('gives no answer once the listener tells clients to go elsewhere', async () => {
    const { node, port, listener } = await open();
    const client = new Client(port);
    await taught(client);
    const gone = listener.sendAway(1000);
    expect(await client.ask(get('a'))).toContain('Connection: close');
    expect(node.again.at(-1)?.by).toBe('main');
    await gone;
  });

  it('takes no connection once it retires, and sends clients away with their next answer', async () => {
    const { node, port, link } = await open();
    const client = new Client(port);
    const resting = new Client(port);
    for (const each of [client, resting]) await taught(each);
    link.retire();
    // A connection in use must not be closed unasked: its next request may be on its way.
    expect(await client.ask(get('a'))).toContain('Connection: close');
    expect(node.again.at(-1)?.by).toBe('main');
    expect(link.hasRoom).toBe(false);
    while (link.count > 1) await new Promise((next) => setTimeout(next, 1));
    link.closeResting();
    while (link.count > 0) await new Promise((next) => setTimeout(next, 1));
  });

  it('loses none of many clients that connect at once', async () => {
    const { port } = await open();
    const clients = Array.from({ length: 200 }, () => new Client(port));
    const heard = await Promise.all(clients.map((client) => client.ask(get('a'))));
    expect(new Set(heard.flatMap(idsIn)).size).toBe(200);
    await Promise.all(clients.map((client) => client.end()));
  });
});

describe('a reader that knows a free answer', () => {
  /** A client whose question it knows, on a node that is alone. */
  async function free(isAlone = true): Promise<Awaited<ReturnType<typeof open>> & { readonly client: Client }> {
    const made = await open();
    made.node.isFree = true;
    made.node.changes.isAlone = isAlone;
    const client = new Client(made.port);
    await taught(client);
    return { ...made, client };
  }

  it('gives it without the main thread, each time under another id, and says so later', async () => {
    const { node, client } = await free();
    const first = await client.ask(get('a'));
    const heard = [first, await client.ask(get('a')), await client.ask(get('a'))];
    expect(new Set(heard.flatMap(idsIn)).size).toBe(3);
    expect(withoutChanging(heard[2] ?? '')).toBe(withoutChanging(first));
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main']);
    while (node.free < 3) await new Promise((next) => setTimeout(next, 1));
    expect(node.free).toBe(3);
    await client.end();
  });

  it('gives it no more in the turn in which something has changed', async () => {
    const { node, client } = await free();
    await client.ask(get('a'));
    node.kept = keep('second');
    node.changes.change(2, node.changes.begin());
    expect(await client.ask(get('a'))).toContain('"second"');
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main', 'main']);
    await client.end();
  });

  it('gives it to nobody whom the main thread knows by another address', async () => {
    const { node, client, port, listener } = await free();
    const accept = listener.accept.bind(listener);
    Object.assign(listener, {
      accept: (socket: Socket) => {
        Object.defineProperty(socket, 'remoteAddress', { value: '10.0.0.9' });
        accept(socket);
      },
    });
    const other = new Client(port);
    for (let count = 0; count < 2; count++) await other.ask(get('a'));
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main', 'main', 'main']);
    await Promise.all([client.end(), other.end()]);
  });

  it('asks first whether the node has the newest state, where it is not alone, and looks at changes then', async () => {
    const { node, client } = await free(false);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    node.newest.push(promise, true, false);
    const heard = client.ask(get('a'));
    while (node.newest.length === 3) await new Promise((next) => setTimeout(next, 1));
    resolve(true);
    await heard;
    await client.ask(get('a'));
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main']);
    // It does not know: the main thread answers, or says why it cannot.
    await client.ask(get('a'));
    expect(node.again.map(({ by }) => by)).toEqual(['main', 'main', 'main']);
    const late = Promise.withResolvers<boolean>();
    node.newest.push(late.promise);
    const stale = client.ask(get('a'));
    while (node.newest.length > 0) await new Promise((next) => setTimeout(next, 1));
    node.kept = keep('second');
    node.changes.change(1, node.changes.begin());
    late.resolve(true);
    expect(await stale).toContain('"second"');
    await client.end();
  });
});

it('the main thread gives free answers of a node that is alone without more ado, too', async () => {
  const { node, listener } = await open();
  node.isFree = true;
  node.changes.isAlone = true;
  const client = new Client(listener.port);
  await taught(client);
  const before = node.again.length;
  const heard = [await client.ask(get('a')), await client.ask(get('a')), await client.ask(get('a') + get('a'), 2)];
  expect(node.again).toHaveLength(before);
  expect(new Set(heard.flatMap(idsIn)).size).toBe(4);
  while (node.free < 4) await new Promise((next) => setTimeout(next, 1));
  node.changes.isAlone = false;
  expect(withoutChanging(await client.ask(get('a')))).toBe(withoutChanging(heard[0] ?? ''));
  expect(node.again).toHaveLength(before + 1);
  await client.end();
});
