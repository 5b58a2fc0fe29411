import type { RequestContext } from '@coffer/sdk';
import type { ForwardSlot, Request } from '@coffer/sdk';
import { ForwardFailure } from './forward-failure.ts';
import { SECRET_CAUSE, world } from './pipeline-world.fixture.ts';

const KEY = { 'idempotency-key': 'f81d4fae-7dec-11d0-a765-00a0c91e6bf6' };

/** A handler that counts in the store. */
async function count({ view }: RequestContext): Promise<{ readonly data: { readonly count: number } }> {
  const before = ((await view.getJson('count')) as number | undefined) ?? 0;
  view.putJson('count', before + 1);
  return { data: { count: before + 1 } };
}

const lost = (): Promise<never> => Promise.reject(new ForwardFailure('unanswered', SECRET_CAUSE));

const slot = (number: number, more: Partial<ForwardSlot> = {}): ForwardSlot => ({
  node: 'n2',
  place: 0,
  session: Buffer.alloc(32).toString('base64url'),
  number,
  ...more,
});

describe('a standby whose answer was lost', () => {
  it('sends the request again, and says that it does', async () => {
    const { ask, state, sentOn } = world();
    state.role = 'standby';
    const answers = [lost, lost, () => Promise.resolve({ status: 200, headers: {}, body: 'at last' })];
    state.forward = () => (answers.shift() ?? lost)();
    expect((await ask({ operation: 'update' })).text).toBe('at last');
    const [first, ...more] = sentOn.map((sent) => sent.slot);
    expect(first).toMatchObject({ node: 'n1', place: 0, number: 1 });
    expect(first?.again).toBeUndefined();
    expect(more).toEqual([
      { ...first, again: true },
      { ...first, again: true },
    ]);
  });

  it('does not wait where another node leads by now', async () => {
    const { ask, order, state } = world();
    state.role = 'standby';
    state.forward = () => {
      state.leader = 'n3';
      state.forward = () => Promise.resolve({ status: 200, headers: {}, body: 'of n3' });
      return lost();
    };
    expect((await ask({ operation: 'update' })).text).toBe('of n3');
    expect(order).not.toContain('waited');
  });

  it('gives up what two active nodes were lost with, before the third one is', async () => {
    const { ask, sentOn, state } = world();
    state.role = 'standby';
    state.forward = () => {
      state.leader = `n${String(sentOn.length + 2)}`;
      return lost();
    };
    expect((await ask({ operation: 'update' })).text).toContain('outcome of the request is unknown');
    expect(sentOn).toHaveLength(2);
  });

  it('does the request itself once it leads', async () => {
    const { ask, order, state } = world();
    state.role = 'standby';
    state.handler = count;
    state.forward = () => {
      state.role = 'active';
      return lost();
    };
    expect((await ask({ operation: 'update' })).text).toContain('"count":1');
    expect(order).not.toContain('waited');
  });

  it('says at the end that the outcome is unknown, whatever came last', async () => {
    const { ask, state } = world();
    state.role = 'standby';
    state.forward = () => {
      state.forward = () => Promise.reject(new ForwardFailure('unsent', SECRET_CAUSE));
      return lost();
    };
    const { status, text } = await ask({ operation: 'update' });
    expect([status, text]).toEqual([503, expect.stringContaining('outcome of the request is unknown')]);
  });

  it('sends once what changes nodes and keys', async () => {
    const { ask, state, sentOn } = world();
    state.role = 'standby';
    state.forward = () => Promise.reject(new ForwardFailure('interrupted', SECRET_CAUSE));
    expect((await ask({ path: 'sys/rest', operation: 'update' })).status).toBe(503);
    expect(sentOn.map((sent) => sent.slot)).toEqual([undefined]);
  });

  it('uses a place again, but for one whose request may still be served', async () => {
    const { ask, state, sentOn } = world();
    state.role = 'standby';
    await ask({ operation: 'update' });
    state.forward = () => Promise.reject(new ForwardFailure('interrupted', SECRET_CAUSE));
    await ask({ operation: 'update' });
    state.forward = () => Promise.resolve({ status: 200, headers: {}, body: '' });
    await ask({ operation: 'update' });
    state.nowMs += 10_000;
    await ask({ operation: 'update' });
    await ask({ operation: 'update' });
    expect(sentOn.map((sent) => [sent.slot?.place, sent.slot?.number])).toEqual([
      [0, 1],
      [0, 2],
      [1, 3],
      [1, 4],
      [1, 5],
    ]);
  });
});

describe('a request that is sent again', () => {
  const forwarded = async ({ pipeline, request }: ReturnType<typeof world>, more: Partial<Request>) => {
    const answer = await pipeline.handleForwarded(request({ operation: 'update', ...more }));
    return { status: answer?.status, text: String(answer?.body) };
  };

  it('is done once, and answered as before, also where its token has ended', async () => {
    const w = world();
    w.state.handler = count;
    const first = await forwarded(w, { slot: slot(1) });
    expect(first.text).toContain('"count":1');
    w.state.known = false;
    expect(await forwarded(w, { slot: slot(1, { again: true }) })).toEqual(first);
    expect(w.events.map(({ type }) => type)).toEqual(['request', 'response', 'request', 'response']);
    w.state.known = true;
    expect((await forwarded(w, { slot: slot(2) })).text).toContain('"count":2');
  });

  it('is done where it came to nothing', async () => {
    const w = world();
    w.state.handler = () => Promise.reject(new Error(SECRET_CAUSE));
    expect((await forwarded(w, { slot: slot(1) })).status).toBe(500);
    w.state.handler = count;
    expect((await forwarded(w, { slot: slot(1, { again: true }) })).text).toContain('"count":1');
  });

  it('has an unknown outcome where its handler had written something beside, and no more', async () => {
    const w = world();
    w.state.handler = async () => {
      await w.judged.run((tx) => tx.put('beside', Buffer.from('x')));
      throw new Error(SECRET_CAUSE);
    };
    await forwarded(w, { slot: slot(1) });
    w.state.handler = count;
    const { status, text } = await forwarded(w, { slot: slot(1, { again: true }) });
    expect([status, text]).toEqual([503, expect.stringContaining('outcome of the request is unknown')]);
    expect(w.events.map(({ type }) => type)).toEqual(['request', 'response', 'request', 'response']);
    expect(w.events.at(-1)?.event.error).toContain('outcome of the request is unknown');
  });

  it('never shows its place to an engine', async () => {
    const w = world();
    await forwarded(w, { slot: slot(1) });
    expect(w.seen.map((request) => request.slot)).toEqual([undefined]);
  });
});

describe('a client that gives its request a key', () => {
  it('can send it again, with a token that is still good', async () => {
    const w = world();
    w.state.handler = count;
    const write = { operation: 'update', headers: KEY } as const;
    const first = await w.ask(write);
    expect(first.text).toContain('"count":1');
    expect((await w.ask(write)).text).toBe(first.text);
    expect((await w.ask({ ...write, path: 'kv/item/b' })).status).toBe(400);
    w.state.allowed = false;
    expect((await w.ask(write)).status).toBe(403);
    w.state.known = false;
    expect((await w.ask(write)).status).toBe(403);
    // nor by a standby that tries again
    const again = w.request({ ...write, slot: slot(1, { again: true }) });
    expect(await w.pipeline.handleForwarded(again)).toMatchObject({ status: 403 });
  });

  it('logs in anew each time: the key is no password', async () => {
    const { ask, order } = world();
    const login = { path: 'kv/login/ann', operation: 'update', headers: KEY } as const;
    for (let count = 0; count < 2; count++) expect((await ask(login)).status).toBe(200);
    expect(order.filter((step) => step === 'handler')).toHaveLength(2);
  });

  it('reads as others do', async () => {
    const w = world();
    const { ask } = w;
    const read = { headers: { 'idempotency-key': 'short' } };
    expect((await ask(read)).status).toBe(200);
    const forwarded = w.request({ ...read, slot: slot(1) });
    expect(await w.pipeline.handleForwarded(forwarded)).toMatchObject({ status: 200 });
    expect((await ask({ operation: 'update', headers: { 'idempotency-key': 'short' } })).status).toBe(400);
  });
});
