import { createHmac } from 'node:crypto';
import type { RequestContext } from '@coffer/sdk';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { AppRoleMethod } from './approle.engine.ts';
import { roles } from './role.ts';

describeEngine('approle', new AppRoleMethod(), {
  kind: 'auth',
  // One takes the accessor of a secret id, which is another one each time, the other the hash of one.
  unanswered: ['role/:role_name/secret-id-accessor/destroy', 'role/:role_name/secret-id/import'],
});

type Data = Readonly<Record<string, unknown>>;

async function withRole(more: Data = {}): Promise<OpenEngine> {
  const engine = await openEngine(new AppRoleMethod(), { kind: 'auth' });
  await engine.update('role/app', { token_policies: 'app', role_id: 'role-app', ...more });
  return engine;
}

async function issue(engine: OpenEngine, role = 'app', more: Data = {}): Promise<{ id: string; accessor: string }> {
  const data = (await engine.update(`role/${role}/secret-id`, more))?.data;
  return { id: String(data?.secret_id), accessor: String(data?.secret_id_accessor) };
}

const login = (engine: OpenEngine, id: string, remoteAddress = '127.0.0.1'): ReturnType<OpenEngine['update']> =>
  engine.update('login', { role_id: 'role-app', secret_id: id }, { remoteAddress });

const REFUSAL = { code: 'invalid-credentials', clientTexts: ['invalid role or secret ID'] };

describe('approle', () => {
  it('logs in with a role id and a secret id of that role', async () => {
    const engine = await withRole();
    const { id } = await issue(engine);
    expect((await login(engine, id))?.login).toMatchObject({ policies: ['app'], metadata: { role_name: 'app' } });
  });

  it('keeps bound_cidr_list beside an empty secret_id_bound_cidrs', async () => {
    const engine = await withRole({ secret_id_bound_cidrs: '', bound_cidr_list: '10.1.0.0/16' });
    await expect(login(engine, (await issue(engine)).id)).rejects.toMatchObject(REFUSAL);
  });

  it.each([{ secret_id_bound_cidrs: '127.0.0.0/8' }, { role_id: 'other' }])(
    'ends a login that waits for MFA when its role gets %j',
    async (change) => {
      const engine = await withRole();
      const response = await login(engine, (await issue(engine)).id);
      expect(await engine.renewLogin(response, { isWaiting: true })).toBeDefined();
      await engine.update('role/app', change);
      await expect(engine.renewLogin(response, { isWaiting: true })).rejects.toThrow('log in again');
      if (!('role_id' in change)) expect(await engine.renewLogin(response)).toBeDefined();
    },
  );

  it('remembers a destroyed secret ID for as long as its tokens can be valid', async () => {
    const engine = await withRole();
    const { id } = await issue(engine);
    const response = await login(engine, id);
    await engine.update('role/app/secret-id/destroy', { secret_id: id });
    const tidyAfter = async (seconds: number): Promise<void> => {
      await engine.clock.leap(seconds * 1000);
      await engine.round();
    };
    await tidyAfter(engine.mount.system.maxLeaseTtlSeconds() - 1);
    await expect(engine.renewLogin(response)).rejects.toThrow('secret ID was destroyed');
    await tidyAfter(1);
    expect(await engine.mount.view.list('destroyed/')).toEqual([]);
  });

  it('remembers a destroyed secret ID whose tokens are older than a lower maximum TTL', async () => {
    let maxTtlSeconds = 86_400;
    const system = { maxLeaseTtlSeconds: () => maxTtlSeconds };
    const engine = await openEngine(new AppRoleMethod(), { kind: 'auth', system });
    await engine.update('role/app', { role_id: 'role-app', token_period: '24h' });
    const { id } = await issue(engine);
    const response = await login(engine, id);
    maxTtlSeconds = 3600;
    await engine.update('role/app/secret-id/destroy', { secret_id: id });
    await engine.clock.leap(2 * 3_600_000);
    await engine.round();
    await expect(engine.renewLogin(response)).rejects.toThrow('secret ID was destroyed');
  });

  it('renews no token that has outlived the record of its destroyed secret ID', async () => {
    const engine = await withRole();
    const [leaked, kept] = [await issue(engine), await issue(engine)];
    const [ofLeaked, ofKept] = [await login(engine, leaked.id), await login(engine, kept.id)];
    const ofUsedUp = await login(engine, (await issue(engine, 'app', { num_uses: 1 })).id);
    const loginMs = engine.clock.nowMs();
    await engine.update('role/app/secret-id/destroy', { secret_id: leaked.id });
    await engine.clock.leap(33 * 86_400_000);
    await engine.round();
    const renew = (response: typeof ofKept, lastRenewedMs: number) => {
      const token = { policies: [], metadata: {}, ...response?.login, lastRenewedMs };
      const context = { view: engine.mount.view } as RequestContext;
      return engine.withType((type, own) => type.renewLogin?.(own, token, context));
    };
    await expect(renew(ofLeaked, loginMs)).rejects.toThrow('may have been destroyed');
    expect(await renew(ofKept, loginMs)).toBeDefined();
    expect(await renew(ofUsedUp, loginMs + 1)).toBeDefined();
  });

  it('renews no login of 0.7.0 whose secret ID is gone, unless the role lets it end by itself', async () => {
    const engine = await withRole();
    const response = await login(engine, (await issue(engine, 'app', { num_uses: 1 })).id);
    const internal = { ...response?.login?.internal, role_id: undefined };
    const older = response?.login && { login: { ...response.login, internal } };
    await expect(engine.renewLogin(older)).rejects.toThrow('may have been destroyed');
    await engine.update('role/app', { secret_id_num_uses: 1 });
    expect(await engine.renewLogin(older)).toBeDefined();
  });

  it.each<[string, string[]]>([
    ['this release', []],
    ['0.7.0', ['role_id']],
  ])('renews no login of %s after a node of 0.7.0 has replaced the role ID', async (_, absent) => {
    const engine = await withRole({ role_id: 'former' });
    await engine.update('role/app/role-id', { role_id: 'role-app' });
    const response = await login(engine, (await issue(engine)).id);
    const recorded = Object.entries(response?.login?.internal ?? {}).filter(([name]) => !absent.includes(name));
    const older = response?.login && { login: { ...response.login, internal: Object.fromEntries(recorded) } };
    expect(await engine.renewLogin(older)).toBeDefined();
    await engine.mount.transact(async (view) => {
      const role = await roles.get(view, 'app');
      if (role) roles.put(view, 'app', { ...role, roleId: 'third' });
    });
    await expect(engine.renewLogin(older)).rejects.toThrow('role ID');
  });

  it('tells alias and role that a login would have, without doing it', async () => {
    const engine = await withRole();
    const { view } = engine.mount;
    const told = (roleId: unknown) =>
      engine.withType(async (type, own) => [
        await type.loginAlias?.(own, { role_id: roleId }, 'login', view),
        await type.loginRole?.(own, { role_id: roleId }, 'login', view),
      ]);
    expect(await told(' role-app ')).toEqual(['role-app', 'app']);
    expect(await told('role-none')).toEqual(['role-none', undefined]);
    for (const unknown of ['', undefined, 7]) expect(await told(unknown)).toEqual([undefined, undefined]);
  });

  it('refuses an unknown role id, a wrong secret id, and one of another role, alike', async () => {
    const engine = await withRole();
    await engine.update('role/other', { token_policies: 'other' });
    const { id } = await issue(engine, 'other');
    await expect(login(engine, id)).rejects.toMatchObject(REFUSAL);
    await expect(login(engine, 'wrong')).rejects.toMatchObject(REFUSAL);
    const unknown = engine.update('login', { role_id: 'none', secret_id: id });
    await expect(unknown).rejects.toMatchObject(REFUSAL);
  });

  it('refuses a login without a secret id alike, whether there is such a role, and counts it', async () => {
    const engine = await withRole();
    await engine.update('role/open', { bind_secret_id: false, role_id: 'open', token_bound_cidrs: '10.0.0.0/8' });
    for (const roleId of ['role-app', 'none', 'open'])
      await expect(engine.update('login', { role_id: roleId })).rejects.toMatchObject({
        code: 'invalid-credentials',
        clientTexts: ['missing secret_id'],
      });
  });

  it('lets no more logins through than a secret id has uses, however many come at once', async () => {
    const engine = await withRole({ secret_id_num_uses: 3 });
    const { id } = await issue(engine);
    const logins = Array.from({ length: 12 }, () => login(engine, id));
    const done = (await Promise.allSettled(logins)).filter(({ status }) => status === 'fulfilled');
    expect(done).toHaveLength(3);
    await expect(login(engine, id)).rejects.toMatchObject({ status: 400 });
  });

  it('ends secret ids after their TTL, and tidies them away', async () => {
    const engine = await withRole({ secret_id_ttl: '10s' });
    const { id } = await issue(engine);
    await engine.clock.advance(10_000);
    await expect(login(engine, id)).rejects.toMatchObject({ code: 'invalid-credentials' });
    await engine.round();
    expect([...(await engine.stored()).keys()].filter((key) => /^(secret-id|accessor)\//.test(key))).toEqual([]);
  });

  it('ends secret ids no later than leases of the mount', async () => {
    const engine = await withRole();
    const max = engine.mount.system.maxLeaseTtlSeconds();
    const data = (await engine.update('role/app/secret-id', { ttl: max + 3600 }))?.data;
    expect(data).toMatchObject({ secret_id_ttl: max });
    await engine.clock.advance(max * 1000);
    await expect(login(engine, String(data?.secret_id))).rejects.toMatchObject(REFUSAL);
  });

  it('takes secret ids from their own addresses only', async () => {
    const engine = await withRole({ secret_id_bound_cidrs: '10.0.0.0/8' });
    const { id } = await issue(engine, 'app', { cidr_list: '10.1.0.0/16' });
    for (const elsewhere of ['10.2.0.1', '192.168.0.1'])
      await expect(login(engine, id, elsewhere)).rejects.toMatchObject(REFUSAL);
    expect((await login(engine, id, '10.1.0.1'))?.login).toBeDefined();
    await expect(issue(engine, 'app', { cidr_list: '192.168.0.0/16' })).rejects.toThrow('is not within');
  });

  it('lets a secret id narrow the addresses of the tokens, and never widen them', async () => {
    const engine = await withRole({ token_bound_cidrs: '10.0.0.0/8' });
    for (const wider of ['0.0.0.0/0', '::/0', '10.0.0.0/7', '10.1.0.0/16,192.168.0.1/32'])
      await expect(issue(engine, 'app', { token_bound_cidrs: wider })).rejects.toThrow("the role's token_bound_cidrs");
    await expect(
      engine.update('role/app/custom-secret-id', { secret_id: 'own', token_bound_cidrs: '0.0.0.0/0' }),
    ).rejects.toThrow("the role's token_bound_cidrs");
    const { id } = await issue(engine, 'app', { token_bound_cidrs: '10.1.0.0/16' });
    expect((await login(engine, id, '10.1.0.1'))?.login?.parameters.boundCidrs).toEqual(['10.1.0.0/16']);
    await engine.update('role/app', { token_bound_cidrs: '10.1.2.0/24' });
    expect((await login(engine, id, '10.1.2.1'))?.login?.parameters.boundCidrs).toEqual(['10.1.2.0/24']);
    await engine.update('role/app', { token_bound_cidrs: '10.2.0.0/16' });
    await expect(login(engine, id, '10.2.0.1')).rejects.toThrow('invalid role or secret ID');
  });

  it('keeps at least one constraint on a role, however the last one would go', async () => {
    const bound = { bind_secret_id: false, secret_id_bound_cidrs: '10.0.0.0/8' };
    const engine = await withRole(bound);
    const refusal = 'at least one constraint';
    await expect(engine.update('role/open', { bind_secret_id: false })).rejects.toThrow(refusal);
    await expect(engine.delete('role/app/secret-id-bound-cidrs')).rejects.toThrow(refusal);
    await expect(engine.delete('role/app/bound-cidr-list')).rejects.toThrow(refusal);
    await expect(engine.update('role/app/secret-id-bound-cidrs', { secret_id_bound_cidrs: '' })).rejects.toThrow(
      refusal,
    );
    await engine.update('role/app', { token_bound_cidrs: '10.0.0.0/8', secret_id_bound_cidrs: '' });
    await expect(engine.delete('role/app/token-bound-cidrs')).rejects.toThrow(refusal);
    await engine.delete('role/app/bind-secret-id');
    await engine.delete('role/app/token-bound-cidrs');
  });

  it('reads metadata in both forms, in linear time', async () => {
    const engine = await withRole();
    const metadataOf = async (metadata: string): Promise<unknown> =>
      (await login(engine, (await issue(engine, 'app', { metadata })).id))?.login?.chosenMetadata;
    expect(await metadataOf('{"a":"b"}')).toEqual({ a: 'b' });
    expect(await metadataOf(' a = b , c=d=e')).toEqual({ a: 'b', c: 'd=e' });
    for (const value of ['b', 'bb', 'bbb'])
      expect(await metadataOf(btoa(JSON.stringify({ A: value })))).toEqual({ A: value });
    expect(await metadataOf(btoa('a=b'))).toEqual({ a: 'b' });
    expect(await metadataOf('env=')).toEqual({ env: '' });
    // By a regular expression, minutes.
    for (const wrong of [' '.repeat(1_000_000), '{"a":1}', '{', 'a', '=b', `a=b,${' '.repeat(1_000_000)}`])
      await expect(issue(engine, 'app', { metadata: wrong })).rejects.toThrow('failed to parse metadata');
  });

  it('neither shows nor destroys a secret id by the accessor of another role', async () => {
    const engine = await withRole();
    await engine.update('role/other', { token_policies: 'other' });
    const { id, accessor } = await issue(engine);
    const sent = { secret_id_accessor: accessor };
    expect((await engine.update('role/other/secret-id-accessor/lookup', sent))?.status).toBe(404);
    await expect(engine.update('role/other/secret-id-accessor/destroy', sent)).rejects.toMatchObject({ status: 400 });
    expect((await login(engine, id))?.login).toBeDefined();
    await engine.update('role/app/secret-id-accessor/destroy', sent);
    await expect(login(engine, id)).rejects.toMatchObject({ status: 400 });
  });

  it('keeps no secret id in clear', async () => {
    const engine = await withRole();
    const { id } = await issue(engine);
    for (const entry of await engine.stored()) expect(entry.join()).not.toContain(id);
  });

  it('forgets the secret ids of a role that is removed and made anew', async () => {
    const engine = await withRole();
    const { id } = await issue(engine);
    await engine.delete('role/app');
    await engine.update('role/app', { role_id: 'role-app' });
    await expect(login(engine, id)).rejects.toMatchObject({ code: 'invalid-credentials' });
  });

  it('shows what was written under an older name under both, until it is written under the newer one', async () => {
    const engine = await withRole();
    const read = async (path = 'role/app') => (await engine.read(path))?.data;
    await engine.update('role/app/policies', { policies: 'Z,b' });
    await engine.update('role/app', { period: '1h' });
    expect(await read()).toMatchObject({ token_policies: ['b', 'z'], policies: ['b', 'z'], period: 3600 });
    expect(await read('role/app/policies')).toEqual({ token_policies: ['b', 'z'], policies: ['b', 'z'] });
    await engine.update('role/app/policies', { token_policies: 'Z,b' });
    expect(await read('role/app/policies')).toEqual({ token_policies: ['b', 'z'] });
    await engine.update('role/app', { token_policies: 'Z,b' });
    expect(await read('role/app/policies')).toEqual({ token_policies: ['Z', 'b'] });
    await engine.delete('role/app/period');
    expect(await read()).toMatchObject({ token_period: 0 });
    expect(await read()).not.toHaveProperty('period');
  });

  it('gives the ID of a deleted role to a new one, with a warning and without its secret IDs', async () => {
    const engine = await withRole();
    const { id } = await issue(engine);
    await engine.delete('role/app');
    await engine.update('role/renamed', { role_id: 'role-app' });
    expect(engine.warnings).toContainEqual(expect.stringContaining('role_id previously belonged to the role "app"'));
    await expect(login(engine, id)).rejects.toMatchObject({ code: 'invalid-credentials' });
    const fresh = (await engine.update('role/renamed/secret-id'))?.data?.secret_id;
    expect((await login(engine, String(fresh)))?.login?.metadata).toEqual({ role_name: 'renamed' });
    await expect(engine.update('role/app', { role_id: 'role-app' })).rejects.toThrow('role_id already in use');
  });

  it('gives out no role id that lockout and entities take for another one', async () => {
    const engine = await withRole({ role_id: 'payroll' });
    await expect(engine.update('role/mine', { role_id: 'Payroll' })).rejects.toThrow('role_id already in use');
    await expect(engine.update('role/mine', { role_id: '' })).rejects.toThrow('invalid role_id');
    await engine.update('role/app', { role_id: 'PAYROLL' });
    expect((await engine.read('role/app/role-id'))?.data).toEqual({ role_id: 'PAYROLL' });
    await expect(engine.update('role/mine', { role_id: 'payroll' })).rejects.toThrow('role_id already in use');
  });

  it('changes address blocks only where some are sent, and bounds those of secret ids by those of the role', async () => {
    const engine = await withRole({ token_bound_cidrs: '127.0.0.0/8' });
    await engine.update('role/app/token-bound-cidrs', {});
    expect((await engine.read('role/app/token-bound-cidrs'))?.data).toEqual({ token_bound_cidrs: ['127.0.0.0/8'] });
    await expect(issue(engine, 'app', { token_bound_cidrs: '10.0.0.0/8' })).rejects.toThrow('is not within');
    expect((await issue(engine, 'app', { token_bound_cidrs: '127.1.0.0/16' })).id).not.toBe('');
    await engine.update('role/app', { secret_id_bound_cidrs: [] });
    expect((await engine.read('role/app'))?.data).toMatchObject({ secret_id_bound_cidrs: [] });
  });

  it('resets fields of a role that is gone without a word, and lists nothing of it', async () => {
    const engine = await withRole();
    expect(await engine.delete('role/none/policies')).toBeUndefined();
    await expect(engine.list('role/none/secret-id')).rejects.toMatchObject({ status: 400 });
    await expect(engine.update('role/app/local-secret-ids', {})).rejects.toMatchObject({ status: 405 });
  });

  it('lets in with a secret id of another server, of which it knows the hash', async () => {
    const engine = await withRole();
    const hmac = createHmac('sha256', 'key of then').update('old id').digest('hex');
    const old = { hmac_key: 'key of then', secret_id_hmac: hmac, secret_id_accessor: 'a', secret_id_num_uses: 1 };
    const login = (): ReturnType<OpenEngine['update']> =>
      engine.update('login', { role_id: 'role-app', secret_id: 'old id' });
    await expect(login()).rejects.toMatchObject({ status: 400 });
    await engine.update('role/app/secret-id/import', old);
    await expect(engine.update('role/app/secret-id/import', old)).rejects.toThrow('already exists');
    const other = { ...old, hmac_key: 'another', secret_id_accessor: 'b' };
    await expect(engine.update('role/app/secret-id/import', other)).rejects.toThrow(
      'already has secret IDs from another server',
    );
    expect((await login())?.login).toBeDefined();
    await expect(login()).rejects.toMatchObject({ status: 400 });
  });
});
