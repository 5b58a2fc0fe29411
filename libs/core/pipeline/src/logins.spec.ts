import { jest } from '@jest/globals';
import { Secret, silentLog } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, badRequest } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

describe('at a login, the pipeline', () => {
  const login = { path: 'kv/login/ann', operation: 'update' as const, data: { password: 'x' } };

  it('takes no larger body with a token than without one', async () => {
    const { ask, state } = world();
    state.handler = () => ({ data: {} });
    const rawBody = new Uint8Array(64 * 1024 + 1);
    const refused = await ask({ ...login, rawBody });
    expect([refused.status, refused.text]).toEqual([413, expect.stringContaining('at most 65536 bytes')]);
    expect((await ask({ ...login, rawBody: rawBody.subarray(1) })).status).toBe(200);
    expect((await ask({ path: 'kv/item/a', operation: 'update', rawBody })).status).toBe(200);
  });

  it('takes none either from a token that is passed over where a listener opens the path', async () => {
    const { ask } = world();
    const connection = { remoteAddress: '10.0.0.1', remotePort: 1, opens: ['unauthenticated-rekey' as const] };
    const opened = { path: 'kv/opened', connection, token: new Secret('ended') };
    expect((await ask({ ...opened, rawBody: new Uint8Array(64 * 1024 + 1) })).status).toBe(413);
    expect((await ask({ ...opened, rawBody: new Uint8Array(64 * 1024) })).status).toBe(200);
  });

  it('logs one of the failures that strangers can repeat, and each one of a client with a token', async () => {
    const { ask, state } = world();
    const logged = jest.spyOn(silentLog, 'error');
    state.handler = () => {
      throw new RequestError('outside-failed');
    };
    for (const token of [undefined, new Secret('made up'), undefined])
      expect((await ask({ ...login, token })).status).toBe(500);
    expect(logged).toHaveBeenCalledTimes(1);
    for (let count = 0; count < 3; count++) await ask();
    expect(logged).toHaveBeenCalledTimes(4);
    logged.mockRestore();
  });

  it('makes a token and forgets the failures', async () => {
    const { ask, order, state } = world();
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    expect(JSON.parse((await ask(login)).text)).toMatchObject({
      auth: { client_token: 'new' },
      warnings: ['capped'],
    });
    expect(order).toContain('cleared');
    expect(order).toContain('login from 10.0.0.1');
  });

  it('ends the token of one that is only tried out, also where its client has gone', async () => {
    const { ask, made, spent, state } = world();
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    made.set('new', { type: 'service', saltedId: 's-new', createdMs: 0, lastRenewedMs: 0 });
    expect((await ask({ ...login, isTrial: true })).status).toBe(200);
    expect(spent.splice(0)).toEqual(['revoked s-new']);
    const client = new AbortController();
    state.handler = () => {
      client.abort();
      return { login: {} as NonNullable<Response['login']> };
    };
    await ask({ ...login, isTrial: true, signal: client.signal });
    expect(spent.splice(0)).toEqual(['revoked s-new']);
    await ask(login);
    expect(spent).toEqual([]);
  });

  it('does not say that a trial is over whose token lives on', async () => {
    const { ask, made, state } = world();
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    made.get = () => {
      throw new Error('the disk is full');
    };
    const { status, text } = await ask({ ...login, isTrial: true });
    expect(status).toBe(500);
    expect(text).not.toContain('client_token');
  });

  it.each([{ path: 'kv/', tainted: true }, { path: 'moved/' }])(
    'makes no token that the removal of the method would pass by (%j)',
    async (entry) => {
      const { ask, order, state, setMount } = world();
      state.handler = () => {
        setMount({ namespace: ROOT_NAMESPACE, ...entry });
        return { login: {} as NonNullable<Response['login']> };
      };
      expect((await ask(login)).status).toBe(404);
      expect(order).not.toContain('login from 10.0.0.1');
    },
  );

  it('counts wrong passwords, and nothing else', async () => {
    const { ask, order, state } = world();
    state.handler = () => {
      throw new RequestError('invalid-credentials');
    };
    expect((await ask(login)).status).toBe(400);
    expect(order.filter((step) => step === 'counted')).toHaveLength(1);
    state.handler = () => {
      throw badRequest('missing password');
    };
    await ask(login);
    expect(order.filter((step) => step === 'counted')).toHaveLength(1);
  });

  it('makes no token for a right guess among many at once, of which enough were wrong', async () => {
    const { ask, order, state } = world();
    state.handler = () => ({ login: {} as NonNullable<Response['login']> });
    state.lockedMeanwhile = true;
    expect((await ask(login)).status).toBe(403);
    expect(order).toContain('handler');
    expect(order).not.toContain('login from 10.0.0.1');
    expect(order).not.toContain('cleared');
  });

  it('asks no handler for a user who is locked out', async () => {
    const { ask, order, state } = world();
    state.locked = true;
    expect((await ask(login)).status).toBe(403);
    expect(order).not.toContain('handler');
  });
});
