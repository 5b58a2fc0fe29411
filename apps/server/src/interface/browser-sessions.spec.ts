import { jest } from '@jest/globals';
import { DueIndex } from '@coffer/core-scheduler';
import { assert, systemClock } from '@coffer/kernel';
import { until } from '@coffer/testing';
import { TestServer } from '../access/test-server.fixture.ts';
import type { Envelope } from '../access/test-server.fixture.ts';
import { SessionTracker } from './session-tracker.ts';

const POLICIES = {
  developer: `
    path "auth/token/create*" { capabilities = ["update"] }
    path "ssh/creds/app" { capabilities = ["update"] }
    path "kv/*" {
      capabilities = ["read"]
      control_group = { factor "f" { identity { group_names = ["managers"] } } }
    }`,
  approver: 'path "sys/control-group/authorize" { capabilities = ["update"] }',
};
const USERS = {
  ann: { token_policies: 'developer' },
  bob: { token_policies: 'approver', token_no_default_policy: true },
  eve: { token_policies: 'developer,approver' },
  batch: { token_type: 'batch' },
  leaver: { token_policies: 'developer' },
};
const SELF = 'auth/token/lookup-self';

let server: TestServer;
let offsetMs = 0;

async function signIn(name: string) {
  const begin = { method: 'POST', token: '', headers: { 'x-coffer-session': 'begin' }, body: { password: 'p' } };
  const login = await server.call({ ...begin, path: `/ui/v1/team/auth/userpass/login/${name}` });
  const { auth } = JSON.parse(login.text) as Envelope;
  let cookie = String(login.headers['set-cookie']);
  const send = async (path: string, body?: object, extra = {}) => {
    const half = String(login.headers['x-coffer-half']);
    const headers = { 'x-coffer-session': 'active', 'x-coffer-half': half, cookie, ...extra };
    const method = body ? 'POST' : 'GET';
    const reply = await server.call({ method, path: `/ui/v1/team/${path}`, token: '', body, headers });
    // Like a copy of the cookie, this one survives a lock.
    if (headers['x-coffer-session'] !== 'end') cookie = String(reply.headers['set-cookie'] ?? cookie);
    return { ...reply, ...(JSON.parse(reply.text || '{}') as Envelope & { lease_id: string }) };
  };
  const lock = () => send('auth/token/revoke-self', {}, { 'x-coffer-session': 'end' });
  const isRevoked = async () => !(await server.node.services()?.tokens.byAccessor(auth.accessor));
  return { auth, send, lock, isRevoked };
}

/** Moves the clock, and waits until the token store has run its due tasks. */
async function passMinutes(minutes: number) {
  offsetMs += minutes * 60_000;
  expect((await server.call({ method: 'POST', path: '/v1/sys/clock/confirm', token: 'root' })).status).toBe(204);
  const { tokens, barrier } = server.node.services() ?? {};
  // As after a failover. Timers do not follow the wall clock.
  tokens?.deactivate();
  tokens?.activate();
  const index = new DueIndex('sys/token/due/');
  const due = { from: index.prefix, to: index.key(systemClock.nowMs(), ''), limit: 1 };
  await until(async () => (await barrier?.keys(due))?.length === 0);
}

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/namespaces/team');
  for (const type of ['kv', 'ssh']) await server.write(`team/sys/mounts/${type}`, { type });
  await server.write('team/kv/a', { key: 'value' });
  await server.write('team/ssh/roles/app', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
  await server.write('team/sys/auth/userpass', { type: 'userpass' });
  for (const [name, policy] of Object.entries(POLICIES))
    await server.write(`team/sys/policies/acl/${name}`, { policy });
  for (const [name, user] of Object.entries(USERS))
    await server.write(`team/auth/userpass/users/${name}`, { password: 'p', ...user });
  await server.write('team/identity/group/name/managers', {
    member_entity_ids: [(await signIn('bob')).auth.entity_id],
  });
  const nowMs = systemClock.nowMs.bind(systemClock);
  jest.spyOn(systemClock, 'nowMs').mockImplementation(() => nowMs() + offsetMs);
});
afterAll(() => server.stop());

describe('the end of a web UI session', () => {
  type Session = Awaited<ReturnType<typeof signIn>>;
  const endsOf = ({ send }: Session) =>
    Promise.all(
      [SELF, 'sys/mounts', 'sys/internal/ui/mounts'].map(
        async (path) => (await send(path)).headers['x-coffer-session-end'],
      ),
    );

  it('is not reported for a denial by policy, also of a token that may not look itself up', async () => {
    const session = await signIn('bob');
    expect((await session.send(SELF)).status).toBe(403);
    expect(await endsOf(session)).toEqual([undefined, undefined, undefined]);
  });

  it.each<[string, (session: Session) => Promise<unknown>]>([
    ['expired', ({ lock }) => lock()],
    ['revoked', ({ auth }) => server.write('team/auth/token/revoke-accessor', { accessor: auth.accessor })],
    ['disabled', ({ auth }) => server.write(`team/identity/entity/id/${auth.entity_id}`, { disabled: true })],
  ])('is reported as %s', async (reason, end) => {
    const session = await signIn('leaver');
    // A child token keeps the login's token alive after a lock.
    await session.send('auth/token/create', {});
    await end(session);
    expect(await endsOf(session)).toEqual([reason, reason, reason]);
  });
});

describe('a web UI session', () => {
  it('keeps its leases after a lock, and its token is revoked after the last one', async () => {
    const { send, lock, isRevoked } = await signIn('ann');
    const { lease_id } = await send('ssh/creds/app', { ip: '127.0.0.1' });
    expect((await send('sys/internal/ui/session')).data).toMatchObject({
      dependents: [{ type: 'lease', name: 'team/ssh/creds/app', namespace_path: 'team/' }],
    });
    expect((await lock()).status).toBe(204);
    await passMinutes(2);
    expect([(await send(SELF)).status, (await send(SELF)).status]).toEqual([403, 403]);
    await passMinutes(17);
    expect(await isRevoked()).toBe(false);
    await server.write('sys/leases/lookup', { lease_id });
    await server.write('sys/leases/revoke', { lease_id, sync: true });
    await passMinutes(17);
    expect(await isRevoked()).toBe(true);
  });

  it.each(['service', 'batch'])('keeps a child %s token for its TTL', async (type) => {
    const { send, lock, isRevoked } = await signIn('ann');
    const { auth } = await send('auth/token/create', { type, ttl: '1h' });
    await lock();
    await passMinutes(50);
    expect((await server.call({ path: SELF, token: auth.client_token })).status).toBe(200);
    await passMinutes(17);
    expect(await isRevoked()).toBe(true);
  });

  it('revokes a token without dependents at the lock, whatever its policies', async () => {
    const { lock, isRevoked } = await signIn('bob');
    await lock();
    expect(await isRevoked()).toBe(true);
  });

  it('is rejected by the pipeline where a lagging node let its cookie pass', async () => {
    const { send, lock } = await signIn('ann');
    const { auth } = await send('auth/token/create', { type: 'batch' });
    await lock();
    const lagging = jest.spyOn(SessionTracker.prototype, 'hasEnded').mockResolvedValue(false);
    const replies = [await send(SELF), await send('cubbyhole/a', { a: 1 }), await lock()];
    lagging.mockRestore();
    expect(replies.map(({ status }) => status)).toEqual([403, 403, 403]);
    await server.write('team/ssh/creds/app', { ip: '127.0.0.1' }, auth.client_token);
  });

  it('ends with a batch token too', async () => {
    const { send, lock } = await signIn('batch');
    await lock();
    expect((await send(SELF)).status).toBe(403);
  });

  it('lasts while it is used, and revokes its token after the browser was closed', async () => {
    const { send, isRevoked } = await signIn('ann');
    const extend = jest.spyOn(SessionTracker.prototype, 'extend');
    for (let round = 0; round < 3; round++) {
      await passMinutes(10);
      expect((await send(SELF)).status).toBe(200);
      await extend.mock.results.at(-1)?.value;
    }
    await passMinutes(17);
    expect(await isRevoked()).toBe(true);
  });

  it('reports the expiry of a parent that ends first', async () => {
    const { auth: parent } = await server.write('auth/token/create', { ttl: '1h' });
    const { auth: child } = await server.write('auth/token/create', { ttl: '5h' }, parent.client_token);
    const { data } = await server.must({ path: 'sys/internal/ui/session', token: child.client_token });
    expect(Date.parse(data.expire_time ?? '') - systemClock.nowMs()).toBeLessThanOrEqual(3_600_000);
    await server.write('auth/token/create', { ttl: '9h' }, child.client_token);
    const { expire_time } = data;
    const listed = await server.must({ path: 'sys/internal/ui/session', token: parent.client_token });
    expect(listed.data.dependents).toMatchObject([{ expire_time }, { expire_time }]);
  });

  it('does not raise the data format, and neither does a policy write', async () => {
    const { formats } = server.node;
    const upgrading = jest.spyOn(formats, 'isUpgrading', 'get').mockReturnValue(true);
    const raise = jest.spyOn(formats, 'require').mockResolvedValue(undefined);
    try {
      const { send, lock } = await signIn('ann');
      expect([(await send(SELF)).status, (await lock()).status]).toEqual([200, 204]);
      await server.write('sys/policies/acl/ordinary', { policy: POLICIES.developer });
      expect(raise).not.toHaveBeenCalled();
    } finally {
      for (const spy of [upgrading, raise]) spy.mockRestore();
    }
  });
});

describe('a request that needs approval', () => {
  async function held(headers: object = { 'x-coffer-approval': 'request' }) {
    const [ann, bob, eve] = [await signIn('ann'), await signIn('bob'), await signIn('eve')];
    const { accessor, token } = (await ann.send('kv/a', undefined, headers)).wrap_info;
    const act = (user: typeof ann, action: string) => user.send(`sys/control-group/${action}`, { accessor });
    return { ann, bob, eve, act, token };
  }

  it('is not filed by a check', async () => {
    const { status, text } = await (await signIn('ann')).send('kv/a', undefined, { 'x-coffer-approval': 'check' });
    expect([status, text]).toEqual([403, expect.stringContaining('approval required by 1 of the group')]);
    expect((await server.call({ path: 'sys/control-group/requests?list=true' })).status).toBe(404);
  });

  it('runs once, after approval, for its requester alone, also in a later session', async () => {
    const { ann, bob, eve, act } = await held();
    expect((await act(ann, 'run')).text).toContain('needs further approval');
    await ann.lock();
    await act(bob, 'authorize');
    expect([(await act(bob, 'run')).status, (await act(eve, 'run')).status]).toEqual([403, 403]);
    const later = await signIn('ann');
    expect((await act(later, 'run')).data).toEqual({ key: 'value' });
    expect((await act(later, 'run')).status).toBe(400);
  });

  it('does not run with the token of an ended session', async () => {
    const { ann, bob, act, token } = await held();
    await ann.send('auth/token/create', {});
    await act(bob, 'authorize');
    await ann.lock();
    expect((await server.call({ method: 'POST', path: 'sys/wrapping/unwrap', token })).status).toBe(403);
  });

  it('requires its MFA again from another token, and the MFA of an approver to be rejected', async () => {
    const withMfa = (policy: string) =>
      policy.replace(/"(kv\/\*|sys\/control-group\/authorize)" \{/, '$& mfa_methods = ["phone"]\n');
    const mfa = server.node.services()?.mfa;
    assert(mfa !== undefined, 'the node is unsealed');
    await server.write('team/identity/mfa/method/totp', { issuer: 'test', method_name: 'phone' });
    for (const [name, policy] of Object.entries(POLICIES))
      await server.write(`team/sys/policies/acl/${name}`, { policy: withMfa(policy) });
    const passing = jest.spyOn(mfa, 'stepUp').mockResolvedValue(undefined);
    const { ann, bob, act } = await held();
    await act(bob, 'authorize');
    passing.mockRestore();
    expect((await act(bob, 'reject')).text).toContain('MFA required');
    expect((await act(await signIn('ann'), 'run')).text).toContain('MFA required');
    expect((await act(ann, 'run')).data).toEqual({ key: 'value' });
    for (const [name, policy] of Object.entries(POLICIES))
      await server.write(`team/sys/policies/acl/${name}`, { policy });
  });

  it('needs its wrapping token unless it was bound to the entity', async () => {
    const { ann, bob, act } = await held({});
    await act(bob, 'authorize');
    expect((await act(ann, 'run')).status).toBe(403);
    expect((await act(bob, 'reject')).status).toBe(204);
  });

  it.each(['bob', 'ann'] as const)('is rejected by an approver or its requester (%s), not by others', async (name) => {
    const { act, ...users } = await held();
    expect((await act(users.eve, 'reject')).status).toBe(403);
    await act(users.bob, 'authorize');
    expect((await act(users[name], 'reject')).status).toBe(204);
    expect([(await act(users.ann, 'run')).status, (await act(users.bob, 'reject')).status]).toEqual([400, 400]);
  });
});
