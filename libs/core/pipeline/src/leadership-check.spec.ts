import { coreContext } from '@coffer/core-authorizer';
import type { Secret } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { DefinedIntent, Request } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { world } from './pipeline-world.fixture.ts';
import { settle } from './lifecycle.ts';
import type { Run } from './run.ts';
import { Idempotency } from './serve/idempotency.ts';

const WRITE: Partial<Request> = { operation: 'patch' };
const LOGIN: Partial<Request> = { operation: 'update', path: 'kv/login/ann', token: undefined };
const AGAIN = { node: 'n2', session: 'A'.repeat(43), place: 0, number: 1, again: true } as const;

/** An active node that has just committed something, under the epoch 1; its handlers write. */
function busy() {
  const w = world();
  const barrier = Object.assign(w.services.barrier, { epochForWrite: (): number | undefined => 1 });
  w.state.handler = ({ view }) => {
    view.put('a', new Uint8Array(1));
    return { data: { value: 'old state' } };
  };
  /** The next barrier brings the news that another node leads. */
  const depose = (): void => {
    barrier.readBarrier = () => {
      w.order.push('barrier');
      w.state.role = 'standby';
      return Promise.resolve();
    };
  };
  const stored = (): Promise<Uint8Array | undefined> => w.services.transactor.run((tx) => tx.get('logical/kv/a'));
  return { ...w, barrier, depose, stored };
}

type Busy = ReturnType<typeof busy>;

describe('a write on a node that takes its lead for granted', () => {
  it('asks for no barrier: its commit shows the lead', async () => {
    const { ask, order, stored } = busy();
    expect((await ask(WRITE)).status).toBe(200);
    expect(order).not.toContain('barrier');
    expect(await stored()).toBeDefined();
  });

  it.each<readonly [string, Partial<Request>, (w: Busy) => unknown]>([
    ['its operation may do more than to store', { operation: 'update' }, () => undefined],
    ['the store names no epoch', WRITE, (w) => (w.barrier.epochForWrite = () => undefined)],
    ['it is sent again', { ...WRITE, slot: AGAIN }, () => undefined],
    ['it shows a second factor', { ...LOGIN, headers: { 'x-vault-mfa': 'totp:123456' } }, () => undefined],
  ])('asks for it before anything where %s', async (_, request, prepare) => {
    const w = busy();
    prepare(w);
    await w.ask(request);
    expect(w.order[0]).toBe('barrier');
  });

  it('stops a handler that confirms leadership on a deposed leader, before it calls a service', async () => {
    const { ask, depose, order, state } = busy();
    state.handler = async (context) => {
      await coreContext(context).confirmLeadership?.();
      order.push('service');
      return undefined;
    };
    depose();
    expect((await ask(WRITE)).text).toBe('forwarded');
    expect(order).not.toContain('service');
  });

  const UNWRITTEN: readonly (readonly [string, Partial<Request>, (w: Busy) => unknown, number])[] = [
    ['an unknown token', WRITE, (w) => (w.state.known = false), 403],
    ['a refusal by rules', WRITE, (w) => (w.state.allowed = false), 403],
    ['a mistake in a field', { ...WRITE, data: { count: 'many' } }, () => undefined, 400],
    ['a refusal by the handler', WRITE, (w) => (w.state.handler = refusing('bad-request')), 400],
    ['a record that would be too large', WRITE, (w) => (w.state.handler = tooLarge), 413],
    ['an answer without a write', WRITE, (w) => (w.state.handler = () => ({ data: { value: 'old' } })), 200],
    ['a locked name', LOGIN, (w) => (w.state.locked = true), 403],
    ['wrong credentials', LOGIN, (w) => (w.state.handler = refusing('invalid-credentials')), 400],
  ];

  it.each(UNWRITTEN)('tells and records %s only after a barrier', async (_, request, prepare, status) => {
    const w = busy();
    prepare(w);
    expect((await w.ask(request)).status).toBe(status);
    const told = w.order.filter((step) => ['barrier', 'audit-response'].includes(step));
    expect([told[0], told.at(-1), told.lastIndexOf('barrier')]).toEqual(['barrier', 'audit-response', 0]);
  });

  it.each(UNWRITTEN)('leaves %s to the next active node, if the lead was gone', async (what, request, prepare) => {
    const w = busy();
    prepare(w);
    w.depose();
    expect((await w.ask(request)).text).toBe('forwarded');
    // Each entry of a request has one of its end, and that tells nothing of the old state.
    const isRefusedBefore = ['an unknown token', 'a refusal by rules', 'a mistake in a field'].includes(what);
    const errors = w.events.map(({ event }) => event.error);
    expect(errors).toEqual(isRefusedBefore ? [] : [undefined, expect.stringContaining('active node')]);
  });

  it('leaves a request to the next active node also where the end of its try cannot be recorded', async () => {
    const w = busy();
    w.state.handler = refusing('bad-request');
    w.state.auditFails.add('response');
    w.depose();
    expect((await w.ask(WRITE)).text).toBe('forwarded');
  });

  it.each(UNWRITTEN)('records %s also where its client has hung up', async (_, request, prepare) => {
    const w = busy();
    prepare(w);
    w.barrier.readBarrier = (signal) => (signal ? Promise.reject(new StorageError('deadline', 'it ended')) : undefined);
    await w.ask({ ...request, signal: AbortSignal.abort() });
    expect(w.order).toContain('audit-response');
  });

  it('counts wrong credentials whatever becomes of the barrier: right ones would have been heeded', async () => {
    const { ask, barrier, order, state } = busy();
    state.handler = refusing('invalid-credentials');
    barrier.readBarrier = () => Promise.reject(new StorageError('deadline', 'no leader confirmed the read'));
    await ask(LOGIN);
    expect(order).toContain('counted');
  });

  it('adds no header of a refusal by an old state to the answer of the next active node', async () => {
    const { acl, ask, depose } = busy();
    Object.assign(acl, {
      decide: ({ path }: { path: string }) => ({ effect: path.startsWith('sys/') ? 'permit' : 'deny' }),
    });
    expect((await ask(WRITE)).headers).toHaveProperty('x-coffer-explain');
    depose();
    expect((await ask(WRITE)).headers).toEqual({});
  });

  it('tells nothing where no barrier comes', async () => {
    const { ask, barrier, state } = busy();
    state.handler = () => ({ data: { value: 'old state' } });
    barrier.readBarrier = () => Promise.reject(new StorageError('deadline', 'no leader confirmed the read'));
    const { status, text } = await ask(WRITE);
    expect([status, text.includes('old state')]).toEqual([504, false]);
  });

  it('spends no use of a token, and does no work after a commit of nothing, by an old state', async () => {
    const counted = busy();
    counted.state.uses = 3;
    counted.depose();
    expect([(await counted.ask(WRITE)).text, counted.spent]).toEqual(['forwarded', []]);
    const { ask, depose, order, state } = busy();
    state.handler = () => ({ afterCommit: () => Promise.resolve(void order.push('afterwards')) });
    depose();
    await ask(WRITE);
    expect(order).not.toContain('afterwards');
  });

  it('gives the answer of an earlier try only after a barrier', async () => {
    const { ask, order } = busy();
    const keyed = { ...WRITE, headers: { 'idempotency-key': 'a-key-of-the-client' } };
    await ask(keyed);
    order.splice(0);
    expect((await ask(keyed)).status).toBe(200);
    expect([order.includes('barrier'), order.includes('handler')]).toEqual([true, false]);
  });

  it('holds no request for a control group by an old state', async () => {
    const { acl, ask, depose, services } = busy();
    const held: unknown[] = [];
    const lookup = services.tokens.lookup.bind(services.tokens);
    Object.assign(services.tokens, {
      lookup: async (token: Secret<string>) => ({ ...(await lookup(token)), entityId: 'e' }),
    });
    Object.assign(services, { identity: { entity: () => ({ id: 'e' }), policiesOf: () => [] } });
    Object.assign(services.wrapping, { hold: (_: unknown, request: unknown) => held.push(request) });
    const decide = acl.decide.bind(acl);
    const controlGroup = { ttlSeconds: 60, factors: [{ name: 'ops', groupNames: ['ops'], approvals: 1 }] };
    Object.assign(acl, {
      decide: (...all: Parameters<typeof decide>) => ({
        ...decide(...all),
        effect: 'conditional',
        mfaMethods: [],
        controlGroup,
      }),
    });
    depose();
    expect((await ask(WRITE)).text).toBe('forwarded');
    expect(held).toEqual([]);
  });

  it('is refused by no old state where the node has lost and won the lead before the barrier', async () => {
    const { ask, barrier, state } = busy();
    state.allowed = false;
    barrier.epochForWrite = () => 0;
    state.haChange = () => {
      state.allowed = true;
      barrier.epochForWrite = () => 1;
      return Promise.resolve();
    };
    expect((await ask(WRITE)).status).toBe(200);
  });

  it('is judged anew where the node has lost and won the lead before its transaction', async () => {
    const { ask, barrier, state, stored } = busy();
    barrier.epochForWrite = () => 0;
    state.haChange = () => {
      // What the other leader had written meanwhile.
      state.allowed = false;
      barrier.epochForWrite = () => undefined;
      return Promise.resolve();
    };
    expect((await ask(WRITE)).status).toBe(403);
    expect(await stored()).toBeUndefined();
  });

  it('is never tried again where its commit is in doubt', async () => {
    const { ask, depose, order, services } = busy();
    depose();
    Object.assign(services.transactor, { run: () => Promise.reject(new StorageError('in-doubt', 'cut off')) });
    expect((await ask(WRITE)).status).toBe(503);
    expect(order).not.toContain('forwarded');
  });

  it('may do nothing outside of the store', async () => {
    const { ask, state } = busy();
    let refusal: unknown;
    const intent = {} as DefinedIntent<never, object>;
    state.handler = ({ outside }) =>
      outside(intent, () => Promise.resolve(undefined)).catch((error: unknown) => void (refusal = error));
    await ask(WRITE);
    expect(refusal).toMatchObject({ code: 'internal', message: expect.stringContaining('onlyStores') as string });
  });
});

function tooLarge(): never {
  throw new StorageError('too-large', 'the write has 1052375 bytes');
}

function refusing(code: 'bad-request' | 'invalid-credentials'): () => never {
  return () => {
    throw new RequestError(code, 'by an old state');
  };
}

it('no stage can answer by a state that was not confirmed', async () => {
  const answered = { kind: 'answered', response: undefined, warnings: [], mountType: 'kv' } as const;
  const run = { leadership: { isPending: true }, idempotency: new Idempotency() } as Run;
  expect(await settle(run, Promise.resolve(answered))).toMatchObject({ kind: 'failure' });
});
