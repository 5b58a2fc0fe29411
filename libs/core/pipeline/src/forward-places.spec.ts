import { Secret, systemClock } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import { ForwardPlaces } from './forward-places.ts';
import type { Rendered } from './outcome.ts';

const from = (remoteAddress: string, isStranger = true): Request =>
  ({
    connection: { remoteAddress, remotePort: 1, isStranger },
    namespace: { id: 'root', path: '' },
    signal: new AbortController().signal,
  }) as unknown as Request;

/** A response that comes when the test calls what is put into `held`. */
const heldIn = (held: (() => void)[], body = ''): Promise<Rendered> =>
  new Promise((done) => void held.push(() => done({ status: 200, headers: {}, body })));

describe('logins that a standby forwards', () => {
  it('all get their turn, many of one address at a time, and leave places to other clients', async () => {
    const logins = new ForwardPlaces(systemClock);
    const held: (() => void)[] = [];
    const ask = (address: string): Promise<unknown> => logins.run(from(address), true, () => heldIn(held));
    const flood = Array.from({ length: 300 }, () => ask('10.0.0.1'));
    expect(held.length).toBe(160);
    const other = ask('10.0.0.2');
    expect(held.length).toBe(161);
    const strangers = Array.from({ length: 300 }, (_, index) =>
      ask(`10.1.${String(index >> 8)}.${String(index & 255)}`),
    );
    expect(held.length).toBe(192);
    let most = 0;
    while (held.length > 0) {
      most = Math.max(most, held.length);
      for (const done of held.splice(0)) done();
      await new Promise((next) => setImmediate(next));
    }
    expect(most).toBe(192);
    await Promise.all([other, ...flood, ...strangers]);
  });
});

describe('requests of strangers that a standby forwards', () => {
  it('leave places to clients whose tokens are good', async () => {
    const places = new ForwardPlaces(systemClock);
    const held: (() => void)[] = [];
    const ask = (isStranger: boolean): Promise<unknown> =>
      places.run(from('10.0.0.1', isStranger), false, () => heldIn(held));
    const flood = Array.from({ length: 300 }, () => ask(true));
    expect(held.length).toBe(192);
    const other = ask(false);
    expect(held.length).toBe(193);
    while (held.length > 0) {
      for (const done of held.splice(0)) done();
      await new Promise((next) => setImmediate(next));
    }
    await Promise.all([other, ...flood]);
  });
});

describe('requests with tokens that a standby forwards', () => {
  const MIB = 1024 * 1024;
  const turn = (): Promise<void> => new Promise((next) => setImmediate(next));

  function standby() {
    const places = new ForwardPlaces(systemClock);
    const held: (() => void)[] = [];
    const sent: string[] = [];
    const all: Promise<unknown>[] = [];
    const ask = (token: string, { namespace = '', times = 1, bodyBytes = 0, response = '' } = {}): void => {
      const request = {
        ...from('10.0.0.1', false),
        token: new Secret(token),
        namespace: { id: namespace, path: namespace },
        rawBody: new Uint8Array(bodyBytes),
      };
      const forward = (): Promise<Rendered> => (sent.push(token), heldIn(held, response));
      for (let count = 0; count < times; count++) all.push(places.run(request, false, forward));
    };
    const respond = (count = held.length): Promise<void> => {
      for (const done of held.splice(0, count)) done();
      return turn();
    };
    const finish = async (): Promise<number> => {
      while (held.length > 0) await respond();
      return (await Promise.all(all)).length;
    };
    return { ask, held, sent, respond, finish };
  }

  it('leave slots to other tokens', async () => {
    const { ask, sent, finish } = standby();
    ask('flood', { times: 500 });
    ask('other');
    expect([sent.length, sent.at(-1)]).toEqual([65, 'other']);
    expect(await finish()).toBe(501);
  });

  it('leave slots to other tenants, however many tokens and child namespaces one has', async () => {
    const { ask, sent, finish } = standby();
    for (let count = 0; count < 500; count++) ask(`t${String(count)}`, { namespace: `a/n${String(count)}/` });
    ask('other', { namespace: 'b/' });
    expect([sent.length, sent.at(-1)]).toEqual([193, 'other']);
    expect(await finish()).toBe(501);
  });

  it('take turns by token where all slots are taken, and leave some to the cluster itself', async () => {
    const { ask, sent, respond, finish } = standby();
    for (const name of ['a', 'b', 'c', 'd']) ask(name, { namespace: `${name}/`, times: 300 });
    ask('late');
    expect(sent.splice(0)).toHaveLength(240);
    await respond(5);
    expect(sent).toContain('late');
    expect(await finish()).toBe(1201);
  });

  it('are fewer at a time where their bodies, or their responses, are large', async () => {
    const { ask, held, respond, finish } = standby();
    ask('uploads', { times: 20, bodyBytes: MIB });
    expect(held).toHaveLength(8);
    await finish();
    ask('downloads', { times: 100, response: 'x'.repeat(MIB) });
    await respond();
    expect(held).toHaveLength(8);
    await finish();
    ask('one', { bodyBytes: 40 * MIB });
    expect(held).toHaveLength(1);
    expect(await finish()).toBe(121);
  });
});
