import { AssertionFailure, Secret } from '@coffer/kernel';
import { BarrierError } from '@coffer/barrier';
import { CountingMountGate } from '@coffer/core-engine-host';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { Request, Response } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { SECRET_CAUSE, world } from './pipeline-world.fixture.ts';

const withoutToken = (request: Request): Request => {
  const { token, ...rest } = request;
  void token;
  return rest;
};

const PERMISSION_DENIED = ['1 error occurred:\n\t* permission denied\n\n'];

const errorsOf = (text: string): unknown => (JSON.parse(text) as { errors: unknown }).errors;

describe('Pipeline', () => {
  it('goes through its stages in their order', async () => {
    const { ask, order } = world();
    expect(await ask()).toMatchObject({ status: 200 });
    expect(order).toEqual(['barrier', 'identified', 'judged', 'audit-request', 'handler', 'audit-response']);
  });

  it('answers in the envelope, and 204 where there is nothing to tell', async () => {
    const { ask, state } = world();
    expect(JSON.parse((await ask()).text)).toMatchObject({
      request_id: 'r1',
      data: { value: 'v' },
      wrap_info: null,
      auth: null,
      lease_id: '',
      mount_type: 'kv',
    });
    state.handler = () => undefined;
    expect(await ask({ operation: 'delete' })).toMatchObject({ status: 204, text: '' });
    expect(await ask()).toMatchObject({ status: 404, text: '{"errors":[]}\n' });
  });

  describe('on a path that a listener may open', () => {
    const opened = { remoteAddress: '10.0.0.1', remotePort: 1, opens: ['unauthenticated-rekey'] } as const;
    const other = { ...opened, opens: ['unauthenticated-generate-root'] } as const;

    it('serves a client without a token only through such a listener', async () => {
      const { pipeline, request, order } = world();
      const through = (connection: Request['connection']) =>
        pipeline.handle(withoutToken(request({ path: 'kv/opened', connection })));
      for (const connection of [request().connection, other]) {
        const answer = await through(connection);
        expect([answer.status, errorsOf(String(answer.body))]).toEqual([403, ['permission denied']]);
      }
      expect(order).not.toContain('handler');
      expect(await through(opened)).toMatchObject({ status: 200 });
    });

    it('serves a token with sudo anywhere, and no other one', async () => {
      const { ask, state, order } = world();
      expect((await ask({ path: 'kv/opened' })).status).toBe(403);
      expect((await ask({ path: 'kv/opened', token: new Secret('bad') })).status).toBe(403);
      expect(order).not.toContain('handler');
      state.sudo = true;
      expect((await ask({ path: 'kv/opened' })).status).toBe(200);
    });

    it('takes a token that may not go there for none, where it is open', async () => {
      const { ask, state, events } = world();
      const tokenOf = (): unknown => events.at(-1)?.event.token;
      for (const token of ['good', 'bad']) {
        expect((await ask({ path: 'kv/opened', connection: opened, token: new Secret(token) })).status).toBe(200);
        expect(tokenOf()).toBeUndefined();
      }
      state.sudo = true;
      expect((await ask({ path: 'kv/opened', connection: opened })).status).toBe(200);
      expect(tokenOf()).toMatchObject({ accessor: 'a1' });
    });
  });

  it('lists nothing of what is open to all, whoever asks and wherever', async () => {
    const { pipeline, request, ask, state } = world();
    const list = { path: 'sys/health/', operation: 'list' } as const;
    for (const role of ['active', 'standby'] as const) {
      state.role = role;
      expect((await ask(list)).status).toBe(405);
      expect((await pipeline.handle(withoutToken(request(list)))).status).toBe(405);
    }
    state.role = 'active';
    expect((await pipeline.handle(withoutToken(request({ ...list, path: 'kv/item/' })))).status).toBe(403);
  });

  describe('refuses', () => {
    it('who has no token, an unknown one, or one for another address', async () => {
      const { pipeline, request, ask, order, state } = world();
      expect((await pipeline.handle(withoutToken(request()))).status).toBe(403);
      expect((await ask({ token: new Secret('bad') })).status).toBe(403);
      state.cidrs = ['10.0.1.0/24'];
      expect((await ask()).status).toBe(403);
      expect(order).not.toContain('handler');
    });

    it('what no policy allows: recorded, not run, and the reason stays inside', async () => {
      const { ask, order, state, events } = world();
      state.allowed = false;
      const { status, text } = await ask();
      expect([status, errorsOf(text)]).toEqual([403, PERMISSION_DENIED]);
      expect(order).not.toContain('handler');
      expect(events.map(({ type, event }) => [type, event.error !== undefined])).toContainEqual(['request', true]);
    });

    it('paths for sudo without it', async () => {
      const { ask, state } = world();
      expect((await ask({ path: 'kv/root' })).status).toBe(403);
      state.sudo = true;
      expect((await ask({ path: 'kv/root' })).status).toBe(200);
    });

    it('unknown paths with 404, but only to who may go there', async () => {
      const { ask, state, pipeline, request } = world();
      for (const path of ['nowhere/a', 'kv/none']) {
        expect([path, (await ask({ path })).status]).toEqual([path, 404]);
        expect([path, (await pipeline.handle(withoutToken(request({ path })))).status]).toEqual([path, 403]);
      }
      expect((await ask({ path: 'kv/root', operation: 'delete' })).status).toBe(403);
      state.sudo = true;
      const listed = (text: string): readonly string[] => [`1 error occurred:\n\t* ${text}\n\n`];
      const refused = await ask({ path: 'kv/root', operation: 'delete' });
      expect([refused.status, errorsOf(refused.text)]).toEqual([405, listed('unsupported operation')]);
      expect(errorsOf((await ask({ path: 'kv/none' })).text)).toEqual(listed('unsupported path'));
      state.allowed = false;
      for (const path of ['nowhere/a', 'kv/none']) expect([path, (await ask({ path })).status]).toEqual([path, 403]);
    });

    it('everything below a mount that is tainted; a standby asks where that is decided', async () => {
      const { ask, order, router, state } = world();
      const mount = router.mount(ROOT_NAMESPACE, 'kv/');
      if (mount) router.add({ ...mount, entry: { ...mount.entry, tainted: true } });
      const { status, text } = await ask();
      expect([status, errorsOf(text)]).toEqual([404, ['no handler for route "kv/item/a". route entry is tainted.']]);
      expect(order).not.toContain('handler');
      state.role = 'standby';
      expect(await ask()).toMatchObject({ text: 'forwarded' });
    });

    it('fields of the wrong type, naming them', async () => {
      const { ask, order } = world();
      const { status, text } = await ask({ operation: 'update', data: { count: 'many' } });
      expect(status).toBe(400);
      expect(text).toContain('"count');
      expect(order).not.toContain('handler');
    });

    it('to tell of them whom no policy lets go there', async () => {
      const { ask, state, events } = world();
      state.allowed = false;
      const { status, text } = await ask({ operation: 'update', data: { count: 'many' } });
      expect([status, errorsOf(text)]).toEqual([403, PERMISSION_DENIED]);
      expect(events).toMatchObject([{ type: 'request' }, { type: 'response' }]);
    });

    it('to write to a folder, before it is known who asks', async () => {
      const { pipeline, request, order } = world();
      for (const operation of ['update', 'patch'] as const) {
        const { status } = await pipeline.handle(withoutToken(request({ operation, path: 'kv/item/' })));
        expect(status).toBe(400);
      }
      expect(new Set(order)).toEqual(new Set(['audit-request', 'audit-response']));
      expect((await pipeline.handle(request({ operation: 'delete', path: 'kv/none/' }))).status).toBe(404);
    });

    it('HEAD: only who may read learns whether the path is there', async () => {
      const { ask, state, order } = world();
      expect((await ask({ operation: 'head' })).status).toBe(405);
      expect((await ask({ operation: 'head', path: 'none/x' })).status).toBe(404);
      state.allowed = false;
      expect((await ask({ operation: 'head' })).status).toBe(403);
      expect(order).not.toContain('handler');
    });
  });

  describe('while sealed', () => {
    it('says so, or that there is nothing yet', async () => {
      const { ask, state } = world();
      state.sealed = true;
      expect(await ask()).toMatchObject({ status: 503, text: '{"errors":["Vault is sealed"]}\n' });
      state.initialized = false;
      const { status, text } = await ask();
      expect([status, errorsOf(text)]).toEqual([503, ['Vault is sealed: it is not initialized']]);
    });

    it('has done what would bring it here', async () => {
      const { ask, order, state } = world();
      state.sealed = true;
      expect(await ask({ path: 'sys/rest', operation: 'update' })).toMatchObject({ status: 204, text: '' });
      expect((await ask({ path: 'sys/rest' })).status).toBe(503);
      expect(order).toEqual([]);
      state.sealed = false;
      expect((await ask({ path: 'sys/rest', operation: 'update' })).status).toBe(200);
      expect(order).toContain('handler');
    });

    it('serves what tells of the node itself', async () => {
      const { ask, order, state } = world();
      state.sealed = true;
      expect((await ask({ path: 'sys/health' })).status).toBe(200);
      expect(order).toEqual(['handler']);
      for (const more of [{ operation: 'delete' }, { operation: 'list', path: 'sys/health/' }] as const)
        expect((await ask({ path: 'sys/health', ...more })).status).toBe(405);
    });
  });

  it('wraps, and shows the token alone', async () => {
    const { ask, order } = world();
    const { text } = await ask({ wrapTtlSeconds: 60 });
    expect(order).toContain('wrapped {"value":"v"}');
    expect(JSON.parse(text)).toMatchObject({ data: null, wrap_info: { token: 'wrap-token', ttl: 60 } });
  });

  // A deleted version is a 404, a batch with one bad item a 400 or what the client names.
  it.each([400, 404, 503])('wraps data that come with the status %d', async (status) => {
    const { ask, order, state } = world();
    state.handler = () => ({ status, data: { plaintext: 'canary' } });
    const answer = await ask({ wrapTtlSeconds: 60 });
    expect([answer.status, answer.text.includes('canary')]).toEqual([200, false]);
    expect(order).toContain('wrapped {"plaintext":"canary"}');
  });

  it('waits for a mount that is starting, as long as the request may', async () => {
    const { ask, order, router } = world();
    let started: () => void = () => undefined;
    const starting = new Promise<void>((resolve) => (started = resolve));
    const mount = router.mount(ROOT_NAMESPACE, 'kv/');
    if (mount) router.add({ ...mount, starting });
    const end = new AbortController();
    const [late, given] = [ask(), ask({ signal: end.signal })];
    await new Promise((resolve) => setImmediate(resolve));
    expect(order).not.toContain('handler');
    end.abort();
    expect((await given).status).toBe(504);
    started();
    expect((await late).status).toBe(200);
    expect(order.filter((step) => step === 'handler')).toHaveLength(1);
  });

  it('tells who asks a mount that takes long to start, and keeps no crowd waiting for it', async () => {
    const { ask, order, router, timers } = world();
    const found = router.mount(ROOT_NAMESPACE, 'kv/');
    if (!found) throw new Error('the mount is there');
    const mount = { ...found, starting: new Promise<void>(() => undefined) };
    router.add(mount);
    const first = ask();
    await new Promise((resolve) => setImmediate(resolve));
    for (const { run } of timers.splice(0)) run();
    const late = await first;
    expect(late).toMatchObject({ status: 503, headers: { 'retry-after': '1' } });
    expect(late.text).toContain('the mount at kv/ is starting; try again');
    const crowd = Array.from({ length: 65 }, () => ask());
    expect(await Promise.race(crowd)).toMatchObject({ status: 503 });
    router.add({
      ...mount,
      behind: true,
      type: { ...mount.type, upgradeNotice: 'Upgrading.' },
      starting: new Promise<void>(() => undefined),
    });
    const upgrading = ask();
    await new Promise((resolve) => setImmediate(resolve));
    for (const { run } of timers.splice(0)) run();
    expect(await upgrading).toMatchObject({ status: 400, text: expect.stringContaining('Upgrading.') as unknown });
    expect(order).not.toContain('handler');
  });

  it('tells who waited for a start that failed', async () => {
    const { ask, router } = world();
    const mount = router.mount(ROOT_NAMESPACE, 'kv/');
    if (!mount) throw new Error('the mount is there');
    let failed: () => void = () => undefined;
    router.add({ ...mount, starting: new Promise<void>((resolve) => (failed = resolve)) });
    const asked = ask();
    await new Promise((resolve) => setImmediate(resolve));
    router.add({ ...mount, unavailable: 'it is tried again' });
    failed();
    expect(await asked).toMatchObject({ status: 500, text: expect.stringContaining('it is tried again') as unknown });
  });

  it('ends for no rule that an engine breaks', async () => {
    const { ask, state } = world();
    state.handler = () => {
      throw new AssertionFailure('a role has a name');
    };
    const answer = { status: 500, text: expect.stringContaining('internal error') as unknown };
    expect(await ask()).toMatchObject(answer);
    state.handler = () => ({ afterCommit: () => Promise.reject(new AssertionFailure('a role has a name')) });
    expect(await ask()).toMatchObject(answer);
  });

  it('looks up the way to a mount anew that was changed before the request was served', async () => {
    const { ask, order, router } = world();
    const mount = router.mount(ROOT_NAMESPACE, 'kv/');
    if (!mount) throw new Error('the mount is there');
    const [old, gate] = [new CountingMountGate(), new CountingMountGate()];
    router.add({ ...mount, gate: old });
    old.enter();
    old.close();
    const asked = ask();
    router.add({ ...mount, gate });
    expect(await asked).toMatchObject({ status: 200 });
    expect(order.filter((step) => step === 'handler')).toHaveLength(1);
    expect([old.inside, gate.inside]).toEqual([1, 0]);
  });

  it('leases what a handler grants', async () => {
    const { ask, order, state } = world();
    state.handler = () => ({ data: { value: 'v' }, secret: {} as NonNullable<Response['secret']> });
    const { text } = await ask();
    expect(order).toContain('leased');
    expect(JSON.parse(text)).toMatchObject({
      lease_id: 'kv/item/a/l1',
      lease_duration: 60,
      renewable: true,
      warnings: ['shorter'],
      data: { value: 'v' },
    });
  });

  it('leases what a batch token gets to its parent, whose end revokes it', async () => {
    const { ask, state, services } = world();
    state.handler = () => ({ data: { value: 'v' }, secret: {} as NonNullable<Response['secret']> });
    const { lookup } = services.tokens;
    const owners: string[] = [];
    const { registerSecret } = services.leases;
    services.leases.registerSecret = (tx, grant, from) => {
      owners.push(from.saltedTokenId);
      return registerSecret(tx, grant, from);
    };
    await ask();
    for (const parent of ['s0', '']) {
      services.tokens.lookup = async (token) => {
        const entry = await lookup(token);
        return entry && { ...entry, type: 'batch', parent };
      };
      await ask();
    }
    expect(owners).toEqual(['s1', 's0', '']);
  });

  it('tells help from the declarations, running nothing', async () => {
    const { ask, order } = world();
    const { status, text } = await ask({ operation: 'help' });
    expect(status).toBe(200);
    expect(text).toContain('An item.');
    expect(order).not.toContain('handler');
  });

  it('tells nobody by its help what is mounted who may not go there', async () => {
    const { ask, state } = world();
    expect((await ask({ operation: 'help', path: 'nowhere/a' })).status).toBe(404);
    state.allowed = false;
    const there = await ask({ operation: 'help' });
    expect(there.status).toBe(403);
    expect(await ask({ operation: 'help', path: 'nowhere/a' })).toEqual(there);
  });

  it.each([
    ['an error', new Error(SECRET_CAUSE), 500],
    ['a text', SECRET_CAUSE, 500],
    ['StorageError disk', new StorageError('disk', SECRET_CAUSE), 503],
    ['StorageError corrupt', new StorageError('corrupt', SECRET_CAUSE), 500],
    ['StorageError closed', new StorageError('closed', SECRET_CAUSE), 500],
    ['StorageError in-doubt', new StorageError('in-doubt', SECRET_CAUSE), 503],
    ['StorageError deadline', new StorageError('deadline', SECRET_CAUSE), 504],
    ['StorageError no-leader', new StorageError('no-leader', SECRET_CAUSE), 503],
    ['StorageError epoch-lost', new StorageError('epoch-lost', SECRET_CAUSE), 503],
    ['StorageError too-large', new StorageError('too-large', 'the value is too large'), 413],
    ['BarrierError sealed', new BarrierError('sealed', SECRET_CAUSE), 503],
    ['BarrierError corrupt', new BarrierError('corrupt', SECRET_CAUSE), 500],
    ['RequestError internal', new RequestError('internal', undefined, { cause: new Error(SECRET_CAUSE) }), 500],
  ])('tells of %s only what the client may know', async (_, failure, status) => {
    const { ask, state } = world();
    state.handler = () => {
      throw failure;
    };
    expect((await ask()).status).toBe(status);
  });
});
