import { once } from 'node:events';
import { connect } from 'node:net';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Asking, Namespaces } from '@coffer/core-api';
import type { GivenAgain, KeptAnswer, Pipeline } from '@coffer/core-pipeline';
import { Listener } from './listener.ts';
import { BASE, opened } from './open-listener.fixture.ts';
import { RequestHandler } from './request-handler.ts';

const GET = 'GET /v1/a HTTP/1.1\r\nHost: x\r\n\r\n';
const WHOLE_WAY = '00000000-0000-0000-0000-000000000000';
const turn = (): Promise<void> => new Promise((next) => setTimeout(next, 1));

/** A client whose answer is known to the front, of a node with an audit device that the test plays. */
async function open() {
  const kept = { run: {}, rest: '}\n' } as KeptAnswer;
  const body = `{"request_id":"${WHOLE_WAY}"}\n`;
  const given = { status: 200, headers: {}, body, givesToken: true, kept, isFreeOnceRecorded: true } as GivenAgain;
  const records: (Asking & PromiseWithResolvers<undefined>)[] = [];
  const node = { holds: true, hasNewest: (): MaybePromise<boolean> => true };
  const pipeline = {
    handle: () => given,
    answerAgain: () => undefined,
    findFree: () => (node.holds ? kept : undefined),
    hasNewest: () => node.hasNewest(),
    answeredFreely: () => undefined,
    saltedIdAtOnce: () => undefined,
    record: (_: KeptAnswer, asking: Asking) => {
      records.push({ ...asking, ...Promise.withResolvers<undefined>() });
      return records.at(-1)?.promise;
    },
  } as unknown as Pipeline;
  const namespaces: Namespaces = { resolve: (_, path) => ({ namespace: { id: 'root', path: '' }, path }) };
  const handler = new RequestHandler(
    { pipeline, namespaces, clock: systemClock, random: systemRandom, log: silentLog },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 },
  );
  const listener = new Listener(handler, () => undefined, { ...BASE, leanFront: true });
  await listener.open();
  opened.push(listener);
  const socket = connect({ port: listener.port, host: '127.0.0.1' });
  socket.write(GET);
  await once(socket, 'data');
  let heard = '';
  socket.on('data', (piece: Buffer) => (heard += piece.toString()));
  const ids = (): readonly string[] => heard.match(/(?<="request_id":")[^"]+/g) ?? [];
  const until = async (count: number): Promise<readonly string[]> => {
    while (ids().length < count) await turn();
    return ids();
  };
  const record = async (index: number): Promise<(typeof records)[number]> => {
    for (;;) {
      const found = records[index];
      if (found) return found;
      await turn();
    }
  };
  return { node, socket, records, record, ids, until };
}

describe('a known answer that audit devices record', () => {
  it('leaves when they have it, under the id that they have, and before the next request begins', async () => {
    const { socket, records, record, ids, until } = await open();
    socket.write(GET + GET);
    const first = await record(0);
    for (let count = 0; count < 10; count++) await turn();
    expect([ids(), records.length, first.connection.remotePort]).toEqual([[], 1, socket.localPort]);
    first.resolve(undefined);
    const second = await record(1);
    second.resolve(undefined);
    expect(await until(2)).toEqual([first.id, second.id]);
    socket.destroy();
  });

  it('does not leave where they fail: the request goes the whole way, and its connection goes on', async () => {
    const { socket, record, until } = await open();
    socket.write(GET + GET);
    (await record(0)).reject(new Error('the disk is full'));
    const second = await record(1);
    second.resolve(undefined);
    expect(await until(2)).toEqual([WHOLE_WAY, second.id]);
    socket.destroy();
  });
});

describe('a known answer of a node that has to ask for the newest state', () => {
  async function asked() {
    const opening = await open();
    const round = Promise.withResolvers<boolean>();
    const begun = Promise.withResolvers<undefined>();
    opening.node.hasNewest = () => (begun.resolve(undefined), round.promise);
    opening.socket.write(GET);
    await begun.promise;
    return { ...opening, round };
  }

  it('is recorded and given when the node has that', async () => {
    const { socket, records, record, round, until } = await asked();
    await turn();
    expect(records).toEqual([]);
    round.resolve(true);
    const { id, resolve } = await record(0);
    resolve(undefined);
    expect(await until(1)).toEqual([id]);
    socket.destroy();
  });

  it.each([
    ['that state has ended it', { isNewest: true, holds: false }],
    ['the node could not get it', { isNewest: false, holds: true }],
  ])('is not given where %s', async (_, { isNewest, holds }) => {
    const { node, socket, records, round, until } = await asked();
    node.holds = holds;
    round.resolve(isNewest);
    expect([await until(1), records]).toEqual([[WHOLE_WAY], []]);
    socket.destroy();
  });
});
