import { Secret, systemRandom } from '@coffer/kernel';
import { ERROR_TYPES, handled, request } from '@coffer/plugin-protocol';
import type { Received, Sent } from '@coffer/plugin-protocol';
import { NEVER_ABORTED, RequestError, definePath, field } from '@coffer/sdk';
import type { AuthMethodType, Response } from '@coffer/sdk';
import { ManualClock } from '@coffer/testing';
import { MemoryHost } from './memory-host.fixture.ts';
import { PluginBackend } from './plugin-backend.ts';
import { pluginLog } from './plugin-log.ts';
import { sampleEngine, sampleMethod } from './sample-engine.fixture.ts';
import type { Sample } from './sample-engine.fixture.ts';

type Reply = Received<typeof handled> & { readonly data: Readonly<Record<string, unknown>> | null };
type More = Sent<typeof request> & { readonly signal?: AbortSignal };

/** One process of the plugin with one mount. A second one on the same host is the plugin after a restart. */
function mounted(changes: Partial<AuthMethodType<Sample>> = {}, host = new MemoryHost(), options = {}) {
  const [clock, lines] = [new ManualClock(), [] as string[]];
  const type = { ...sampleEngine, ...changes } as unknown as AuthMethodType;
  const plugin = { kind: type.renewLogin ? 'auth' : 'secret', type } as const;
  const log = pluginLog((line) => lines.push(line), clock);
  const setup = { plugin, name: 'sample', uuid: 'u', options, host: host.call, clock, random: systemRandom, log };
  const backend = new PluginBackend(setup);
  const wire = (sent: Sent<typeof request>) =>
    request.decode(request.encode({ mountPoint: 'sample/', mountAccessor: 'sample_1', ...sent }));
  const ask = async (operation: string, path: string, data: object = {}, more: More = {}): Promise<Reply> => {
    const sent = wire({ operation, path, data: JSON.stringify(data), ...more });
    const reply = handled.decode(handled.encode(await backend.handle(sent, more.signal ?? NEVER_ABORTED)));
    return { ...reply, data: JSON.parse(reply.response?.data ?? 'null') as Reply['data'] };
  };
  const exists = (path: string, data = 'null') => backend.exists(wire({ path, data }), NEVER_ABORTED);
  const countOf = async (name: string) => (await ask('read', `counts/${name}`)).data?.count;
  /** Lets what is due run to its end. */
  const advance = async (ms: number) => {
    await clock.advance(ms);
    await new Promise((resolve) => setImmediate(resolve));
    await clock.advance(0);
  };
  return { backend, host, lines, ask, exists, countOf, advance };
}

/** The path `a`, which writes and then responds so. */
const responding = (response: Response) =>
  definePath('a', {
    fields: {},
    help: { synopsis: 'Responds.' },
    update: { summary: 'Respond', handler: (_: Sample, _fields, { view }) => (view.putJson('a', 1), response) },
  });

it('reports the unused input of a delete, and keeps status 204', async () => {
  const operation = { summary: 'Do nothing', handler: (): undefined => undefined };
  const fields = { size: field.int('Size.') };
  const { ask } = mounted({
    paths: [definePath('a', { fields, help: { synopsis: 'A.' }, update: operation, delete: operation })],
  });
  const { data, response } = await ask('delete', 'a', { size: '1' });
  expect(data?.http_status_code).toBe(204);
  expect(JSON.stringify(response?.headers)).toMatch(/x-coffer-warning.*\[size\]/i);
  expect((await ask('delete', 'a')).response).toBeUndefined();
});

it.each([undefined, { warnings: [] }])('keeps status 204 when a handler warns and returns %j', async (returned) => {
  const path = definePath('a', {
    fields: {},
    help: { synopsis: 'A.' },
    update: { summary: 'Warn', handler: (_: Sample, _fields, { warn }) => (warn('careful'), returned) },
  });
  const { data, response } = await mounted({ paths: [path] }).ask('update', 'a', { size: '1' });
  expect(data?.http_status_code).toBe(204);
  expect(JSON.stringify(response?.headers)).toMatch(/x-coffer-warning.*\[size\].*careful/i);
});

it('rejects a misspelt limit before the handler runs', async () => {
  let runs = 0;
  const update = { summary: 'Count', handler: (): undefined => void runs++ };
  const fields = { max_ttl: field.duration('Limit.') };
  const { ask } = mounted({ paths: [definePath('a', { fields, help: { synopsis: 'A.' }, update })] });
  const { data } = await ask('update', 'a', { max_tll: '1h' });
  expect([data?.error, runs]).toEqual([expect.stringContaining('did you mean max_ttl?'), 0]);
  await ask('update', 'a', { max_ttl: '1h' });
  expect(runs).toBe(1);
});

describe('transactions of a plugin', () => {
  it('lose no write of concurrent handlers, and send each event once', async () => {
    const { ask, countOf, host } = mounted();
    const replies = await Promise.all(
      Array.from({ length: 20 }, (_, at) => ask('create', `counts/n${String(at % 2)}`)),
    );
    expect([await countOf('n0'), await countOf('n1'), await countOf('total')]).toEqual([10, 10, 20]);
    expect(replies.filter(({ data }) => data?.operation === 'create')).toHaveLength(2);
    expect(host.events).toHaveLength(20);
  });

  it('write nothing for a handler that throws, or whose request was cancelled', async () => {
    const { ask, countOf, host } = mounted();
    expect((await ask('update', 'counts/a', { by: -1 })).data).toEqual({ error: 'by must be 1 or more' });
    const signal = AbortSignal.abort(new RequestError('gateway-timeout'));
    expect((await ask('update', 'counts/a', {}, { signal })).error?.status).toBe(504);
    expect([await countOf('a'), host.events]).toEqual([undefined, []]);
  });

  it('revoke a secret whose request is cancelled during the commit', async () => {
    const cancelling = new AbortController();
    const invalidate = () => cancelling.abort(new RequestError('gateway-timeout'));
    const revoked: unknown[] = [];
    const secret = { type: 'user', ttlSeconds: 0, maxTtlSeconds: 0, renewable: false, internal: { id: 'a' } };
    const secretTypes = [{ type: 'user', revoke: (_: Sample, internal: unknown) => void revoked.push(internal) }];
    const { ask } = mounted({ invalidate, secretTypes, paths: [responding({ secret })] });
    expect((await ask('update', 'a', {}, { signal: cancelling.signal })).error?.status).toBe(504);
    expect(revoked).toEqual([{ id: 'a' }]);
  });

  it('run afterCommit once, but not beside a lease, which its failure would lose', async () => {
    const afterCommit = () => Promise.resolve({ data: { after: true } });
    expect((await mounted({ paths: [responding({ afterCommit })] }).ask('update', 'a')).data).toEqual({ after: true });
    const secret = { type: 'user', ttlSeconds: 0, maxTtlSeconds: 0, renewable: false, internal: {} };
    const { error } = await mounted({ paths: [responding({ afterCommit, secret })] }).ask('update', 'a');
    expect(error?.message).toBe('afterCommit with a lease or login is not available in an external plugin');
  });

  it('report a failure of the storage', async () => {
    const { ask, backend, host } = mounted();
    await backend.initialize();
    host.writesLeft = 0;
    expect((await ask('update', 'counts/a')).error).toMatchObject({
      status: 500,
      message: "the server failed to write the plugin's storage: the disk is full",
    });
  });

  it('undo the external effect of a handler that fails afterwards', async () => {
    const { ask, advance } = mounted();
    await ask('read', 'creds/kept');
    await ask('read', 'creds/undone', { fail: true });
    await advance(0);
    await advance(1000);
    expect((await ask('read', 'about')).data?.users).toEqual(['kept']);
  });
});

describe('a mount of a plugin', () => {
  it('keeps its tasks and derived keys over a restart, and shares no key with another mount', async () => {
    const first = mounted();
    await first.ask('update', 'later/a', { delay: 60 });
    const { token } = (await first.ask('read', 'about')).data ?? {};
    await first.backend.close();
    expect((await first.ask('read', 'about')).error?.message).toBe('the mount has been stopped');
    const next = mounted({}, first.host);
    expect((await next.ask('read', 'about')).data?.token).toBe(token);
    await next.advance(59_000);
    expect(await next.countOf('a')).toBeUndefined();
    await next.advance(1000);
    expect(await next.countOf('a')).toBe(100);
    expect((await mounted().ask('read', 'about')).data?.token).not.toBe(token);
  });

  it('runs the periodic function, and tells caches of writes', async () => {
    const keys: string[] = [];
    const { ask, backend } = mounted({ invalidate: (_, key) => keys.push(key) });
    expect((await ask('rollback', '')).error).toBeUndefined();
    backend.invalidate('logical/plugin/elsewhere');
    expect(keys).toEqual(['count/periodic', 'elsewhere']);
  });

  it('starts again after a start that failed, and upgrades older data once', async () => {
    const { host, backend } = mounted();
    await backend.initialize();
    let upgrades = 0;
    const newer = {
      dataVersion: 2,
      upgrade: () => (++upgrades === 1 ? Promise.reject(new Error('not now')) : Promise.resolve()),
    };
    const next = mounted(newer, host);
    await next.backend.initialize();
    expect(next.lines.join()).toContain('not now');
    expect((await next.ask('read', 'about')).error).toBeUndefined();
    await mounted(newer, host).backend.initialize();
    await mounted(newer).backend.initialize();
    expect(upgrades).toBe(2);
  });

  it('rejects options at its setup', () => {
    expect(() => mounted({}, undefined, { wrong: '1' })).toThrow('the option "wrong" is wrong');
  });
});

describe('bad requests to a plugin', () => {
  it.each<[string, string, More, number, string]>([
    ['update', 'counts/a', { data: '{"by":"many"}' }, ERROR_TYPES.invalidRequest, 'by'],
    ['update', 'counts/a', { data: '[' }, ERROR_TYPES.invalidRequest, 'no JSON object'],
    ['update', 'counts/Ann', {}, ERROR_TYPES.invalidRequest, 'must be written as \\"counts/ann\\"'],
    ['update', 'counts/a', { unauthenticated: true }, ERROR_TYPES.permissionDenied, 'permission denied'],
    ['update', 'nothing', {}, ERROR_TYPES.unsupportedPath, 'unsupported path'],
    ['patch', 'counts/a', {}, ERROR_TYPES.unsupportedOperation, 'unsupported operation'],
    ['rotate', 'counts/a', {}, ERROR_TYPES.unsupportedOperation, 'unsupported operation'],
    ['revoke', '', { secret: { internalData: '{"secret_type":"x"}' } }, ERROR_TYPES.coded, 'does not issue'],
    ['renew', '', { auth: { internalData: '{}' } }, ERROR_TYPES.coded, 'not issued by this plugin'],
  ])('fail: %s %s %j', async (operation, path, more, type, text) => {
    const { ask, countOf } = mounted();
    const { error, response } = await ask(operation, path, {}, more);
    expect(error?.type).toBe(type);
    expect(response?.data ?? error?.message).toContain(text);
    expect(await countOf('total')).toBeUndefined();
  });

  it('leave the existence check without a result', async () => {
    const { exists } = mounted();
    expect(await exists('counts/a')).toEqual({ checkFound: true, exists: false });
    expect(await exists('counts/a', '{"by":"many"}')).toMatchObject({ checkFound: false });
    expect(await exists('about')).toEqual({});
  });
});

describe('faults of an engine', () => {
  it.each(['status', 'reserved', 'like-error'])('fail the response "%s" before it writes', async (how) => {
    const { ask, countOf } = mounted();
    expect((await ask('update', `respond/${how}`)).error?.message).toMatch(/is not available in an external plugin$/);
    expect(await countOf(how)).toBeUndefined();
  });

  it('name what the protocol lacks', async () => {
    const { error } = await mounted().ask('read', 'about', { policies: true });
    expect(error?.message).toBe('caller.policies is not available in an external plugin');
  });

  it('go to the log, and not to the client', async () => {
    const { ask, lines } = mounted();
    expect((await ask('update', 'respond/anyhow')).error).toMatchObject({ status: 500, message: 'internal error' });
    expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
      { '@level': 'error', '@message': 'request failed', error: 'a secret detail' },
    ]);
  });

  it('pass on the warning of a revocation', async () => {
    const revoke = (_: Sample, _internal: unknown, { warn }: { warn: (text: string) => void }) => warn('not confirmed');
    const { ask } = mounted({ secretTypes: [{ type: 'user', revoke }] });
    const { secret } = (await ask('read', 'creds/a')).response ?? {};
    expect((await ask('revoke', 'creds/a', {}, { secret })).response?.warnings).toEqual(['not confirmed']);
  });

  it('fail a revocation with an error, also one that clients would get as a raw response', async () => {
    const revoke = () => Promise.reject(new RequestError('not-found'));
    const { ask } = mounted({ secretTypes: [{ type: 'user', revoke }] });
    const { secret } = (await ask('read', 'creds/a')).response ?? {};
    expect((await ask('revoke', 'creds/a', {}, { secret })).error?.status).toBe(404);
  });
});

describe('logins of a plugin', () => {
  it('are bound to their address where the role says so, and need one then', async () => {
    const { ask } = mounted(sampleMethod);
    await ask('update', 'roles/a', { token_strictly_bind_ip: true });
    const { response } = await ask('update', 'login', { name: 'a' }, { connection: { remoteAddress: '10.0.0.7' } });
    expect(response?.auth?.boundCidrs).toEqual(['10.0.0.7']);
    expect((await ask('update', 'login', { name: 'a' })).error?.type).toBe(ERROR_TYPES.invalidRequest);
  });

  it('name their role for quotas', async () => {
    const { ask } = mounted(sampleMethod);
    expect((await ask('resolve-role', 'login', { name: 'A' })).data).toEqual({ role: 'a' });
    for (const path of ['login', 'elsewhere']) expect((await ask('resolve-role', path)).data).toEqual({});
  });
});

describe('the log of a plugin', () => {
  it('prints no secret, and survives what JSON cannot hold', () => {
    const lines: string[] = [];
    const log = pluginLog((line) => lines.push(line), new ManualClock()).named('a');
    const circle: Record<string, unknown> = {};
    circle.circle = circle;
    log.info('one', { password: new Secret('hidden'), size: 1n, '@level': 'error' });
    log.warn('two', circle);
    expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
      { '@level': 'info', logger: 'a', password: '[secret]', size: '1' },
      { '@level': 'warn', '@message': 'two' },
    ]);
  });
});
