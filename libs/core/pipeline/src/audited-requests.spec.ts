import { Secret } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Request, Response } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

const withoutToken = (request: Request): Request => {
  const { token, ...rest } = request;
  void token;
  return rest;
};

describe('the pipeline audits', () => {
  it('before it runs: what cannot be recorded does not happen', async () => {
    const { ask, order, state } = world();
    state.auditFails.add('request');
    expect((await ask({ operation: 'update' })).status).toBe(500);
    expect(order).not.toContain('handler');
  });

  it('after it ran: an answer that cannot be recorded is not given', async () => {
    const { ask, state } = world();
    state.auditFails.add('response');
    const { status, text } = await ask();
    expect(status).toBe(500);
    expect(text).not.toContain('"v"');
  });

  it('who was not let in: unknown tokens, other addresses, fields that do not fit', async () => {
    const { pipeline, request, ask, events, state, order } = world();
    const errors = (): readonly unknown[] => events.splice(0).map(({ type, event }) => [type, event.error]);
    const both = (error: unknown) => ['request', 'response'].map((type) => [type, error]);
    await pipeline.handle(withoutToken(request()));
    expect(errors()).toEqual(both('permission denied'));
    await ask({ token: new Secret('bad') });
    expect(errors()).toEqual(both('permission denied'));
    await ask({ operation: 'update', data: { count: 'many' } });
    expect(errors()).toEqual(both(expect.stringContaining('"count"')));
    state.cidrs = ['10.0.1.0/24'];
    await ask();
    expect(errors()).toEqual(both('permission denied'));
    // What cannot be recorded is not told either.
    state.auditFails.add('request');
    expect((await ask({ token: new Secret('bad') })).status).toBe(500);
    expect(order).not.toContain('handler');
  });

  it('what is asked, always, but gives an answer that must not be lost even unrecorded', async () => {
    const { ask, state, order } = world();
    state.auditFails.add('response');
    expect((await ask({ path: 'kv/shares', operation: 'update' })).status).toBe(200);
    expect((await ask({ operation: 'update' })).status).toBe(500);
    state.auditFails.add('request');
    order.splice(0);
    expect((await ask({ path: 'kv/shares', operation: 'update' })).status).toBe(500);
    expect(order).not.toContain('handler');
  });

  it('what helps where no device works if it can, and serves it to those who may all the same', async () => {
    const { ask, state, events } = world();
    expect((await ask({ path: 'kv/figures' })).status).toBe(200);
    expect(events.splice(0).map(({ type }) => type)).toEqual(['request', 'response']);
    state.auditFails.add('request').add('response');
    expect((await ask({ path: 'kv/figures' })).status).toBe(200);
    state.allowed = false;
    expect((await ask({ path: 'kv/figures' })).status).toBe(500);
  });

  it('nothing that goes on unseen: what an answer that cannot be recorded has made is taken back', async () => {
    const { ask, state, made, spent, revokedLeases } = world();
    const token = (saltedId: string, createdMs: number, lastRenewedMs = 0) =>
      ({ type: 'service', saltedId, createdMs, lastRenewedMs }) as const;
    const nowMs = 1_700_000_000_000;
    made.set('new', token('s-new', nowMs)).set('wa', token('s-wrap', nowMs));
    made.set('renewed', token('s-renewed', nowMs - 1)).set('at-once', token('s-at-once', nowMs, nowMs));
    state.auditFails.add('response');
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    expect((await ask({ path: 'kv/login/ann', operation: 'update' })).status).toBe(500);
    expect(spent.splice(0)).toEqual(['revoked s-new']);
    state.handler = () => ({ data: { value: 'v' } });
    expect((await ask({ wrapTtlSeconds: 60 })).status).toBe(500);
    expect(spent.splice(0)).toEqual(['revoked s-wrap']);
    state.handler = () => ({ data: { value: 'v' }, secret: {} as NonNullable<Response['secret']> });
    expect((await ask()).status).toBe(500);
    expect(revokedLeases.splice(0)).toEqual(['kv/item/a/l1']);
    // The former tokens stay.
    for (const clientToken of ['renewed', 'at-once']) {
      state.handler = () => ({ auth: { clientToken } as NonNullable<Response['auth']> });
      expect((await ask({ operation: 'update' })).status).toBe(500);
    }
    state.auditFails.clear();
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    expect((await ask({ path: 'kv/login/ann', operation: 'update' })).status).toBe(200);
    expect([spent, revokedLeases]).toEqual([[], []]);
  });

  it('failures, too', async () => {
    const { ask, state, events } = world();
    state.handler = () => {
      throw badRequest('no such thing');
    };
    expect((await ask()).status).toBe(400);
    expect(events.at(-1)).toMatchObject({ type: 'response', event: { error: 'no such thing' } });
  });

  it('never a secret field in clear, even where the mount is tuned so', async () => {
    const { ask, events } = world();
    await ask({ operation: 'update', data: { value: 'x', hidden: 'y' } });
    // Of any path of the type: another one may only answer with it.
    expect(events[0]?.event.secretNames).toEqual(new Set(['password', 'hidden']));
  });
});
