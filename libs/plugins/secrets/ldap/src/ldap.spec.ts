import { DirectoryError, Directory, directorySettings } from '@coffer/ldap-client';
import { describeEngine, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { CONFIG, configOf, configs } from './config.ts';
import { makingAccount } from './dynamic-account.ts';
import { LdapEngine } from './ldap.engine.ts';
import { staticRoles } from './static-role.ts';

const SERVICES = 'ou=services,dc=example,dc=com';
const LDIF = `dn: dc=example,dc=com
objectClass: dcObject
objectClass: organization
dc: example
o: Example

dn: ${SERVICES}
objectClass: organizationalUnit
ou: services

dn: cn=team,${SERVICES}
objectClass: groupOfNames
cn: team
member: ${SLAPD_ADMIN.dn}

${['plain', 'steward', 'robot', 'one', 'two'].map((cn) => `dn: cn=${cn},${SERVICES}\nobjectClass: person\ncn: ${cn}\nsn: ${cn}\nuserPassword: ${cn}-pw`).join('\n\n')}
`;
const dn = (cn: unknown): string => `cn=${String(cn)},${SERVICES}`;
const CREATION = `dn: cn={{.Username}},${SERVICES}
objectClass: person
cn: {{.Username}}
sn: temp
description: until {{.ExpirationTime}}
userPassword: {{.Password}}

dn: cn=team,${SERVICES}
changetype: modify
add: member
member: cn={{.Username}},${SERVICES}
-
`;
const DELETION = `dn: cn=team,${SERVICES}
changetype: modify
delete: member
member: cn={{.Username}},${SERVICES}
-

dn: cn={{.Username}},${SERVICES}
changetype: delete
`;
const TEMP = { creation_ldif: CREATION, deletion_ldif: DELETION, default_ttl: '1h', max_ttl: '4h' };

let slapd: RunningSlapd;
let strict: RunningSlapd | undefined;
const engines: OpenEngine[] = [];

beforeAll(async () => {
  slapd = await runSlapd({
    ldif: LDIF,
    databaseSettings: [`access to * by dn.exact="${dn('steward')}" write by anonymous auth by * none`],
  });
});
afterAll(async () => {
  await slapd.program.remove();
  await strict?.program.remove();
});
afterEach(async () => {
  for (const engine of engines.splice(0)) await engine.close();
});

const address = (): string => `ldap://127.0.0.1:${String(slapd.port)}`;
const settings = () => ({
  url: address(),
  binddn: SLAPD_ADMIN.dn,
  bindpass: SLAPD_ADMIN.password,
  userdn: SERVICES,
  request_timeout: 5,
});

async function open(options: EngineOptions = {}): Promise<OpenEngine> {
  const engine = await openEngine(new LdapEngine(), options);
  engines.push(engine);
  await engine.update('config', settings());
  return engine;
}

/** Asks the directory as somebody: `refused`, or what an entry has. */
async function asked<T>(user: string, password: unknown, work: (directory: Directory) => Promise<T>) {
  const nothing = Object.fromEntries(Object.keys(settings()).map((name) => [name, undefined]));
  const sent = { ...nothing, url: address() } as Parameters<typeof directorySettings>[0];
  const directory = await Directory.connect(directorySettings(sent), new AbortController().signal);
  try {
    await directory.bind(user, String(password));
    return await work(directory);
  } catch (error) {
    if (error instanceof DirectoryError && error.isRefusal) return 'refused';
    throw error;
  } finally {
    directory.close();
  }
}
const letsIn = async (user: string, password: unknown): Promise<boolean> =>
  (await asked(user, password, () => Promise.resolve('in'))) === 'in';
const membersOf = (): Promise<unknown> =>
  asked(SLAPD_ADMIN.dn, SLAPD_ADMIN.password, async (directory) => {
    const search = { base: dn('team'), filter: '(objectClass=*)', isBaseOnly: true, attributes: ['member'] };
    return (await directory.search(search))[0]?.values('member');
  });

describeEngine('ldap', new LdapEngine(), {
  prepare: async (engine) => {
    await engine.update('config', settings());
    await engine.update('role/plain', TEMP);
    await engine.update('static-role/plain', { username: 'plain', rotation_period: 3600 });
    await engine.update('library/plain', { service_account_names: 'one,two' });
  },
  unanswered: ['import/static-role/:name+', 'rotate-root'],
});

it('says whether the directory lets binddn in', async () => {
  const engine = await open();
  expect(await engine.update('check')).toBeUndefined();
  await engine.update('config', { bindpass: 'wrong' });
  await expect(engine.update('check')).rejects.toMatchObject({ status: 500 });
});

describe('accounts that are made', () => {
  it('live as long as their lease, with all that belongs to them', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('role/temp', TEMP);
    const answer = await engine.read('creds/temp');
    const { username, password, distinguished_names: names } = answer?.data ?? {};
    expect(answer?.secret).toMatchObject({ ttlSeconds: 3600, maxTtlSeconds: 14_400, renewable: true });
    expect(names).toEqual([dn(username), dn('team')]);
    expect(await letsIn(dn(username), password)).toBe(true);
    expect(await membersOf()).toContain(dn(username));
    expect(await engine.renew(answer, 60)).toMatchObject({ ttlSeconds: 60 });
    await engine.delete('role/temp');
    await expect(engine.renew(answer, 60)).rejects.toThrow('role does not exist');
    await engine.revoke(answer);
    await engine.revoke(answer);
    expect(await letsIn(dn(username), password)).toBe(false);
    expect(await membersOf()).not.toContain(dn(username));
  });

  it('expire with the ttl of their read', async () => {
    const engine = await open();
    await engine.update('role/temp', TEMP);
    const response = await engine.read('creds/temp', { ttl: '5m' });
    const search = { base: dn(response?.data?.username), filter: '(cn=*)', isBaseOnly: true };
    const description = await asked(SLAPD_ADMIN.dn, SLAPD_ADMIN.password, async (directory) =>
      (await directory.search({ ...search, attributes: ['description'] }))[0]?.values('description'),
    );
    await engine.revoke(response);
    const end = new Date(engine.clock.nowMs() + 300_000).toISOString().slice(0, 19);
    expect(description).toEqual([`until ${end}Z`]);
  });

  it('leave nothing behind where the directory refuses half of it', async () => {
    const engine = await open();
    const creation = CREATION.replace('cn=team', 'cn=nobody');
    await engine.update('role/temp', { ...TEMP, creation_ldif: creation, username_template: 'half' });
    await expect(engine.read('creds/temp')).rejects.toMatchObject({ status: 400 });
    await engine.idle();
    await engine.update('role/temp', { creation_ldif: CREATION });
    const answer = await engine.read('creds/temp');
    expect(answer?.data?.username).toBe('half');
    await engine.revoke(answer);
  });

  it('leave an account alone that was there under their name', async () => {
    const engine = await open();
    const [entry, member] = CREATION.split('\n\n');
    for (const creation of [CREATION, `${String(member)}\n${String(entry)}\n`]) {
      await engine.update('role/temp', { ...TEMP, creation_ldif: creation, username_template: 'robot' });
      await expect(engine.read('creds/temp')).rejects.toThrow('Already Exists');
      await engine.idle();
      expect(await letsIn(dn('robot'), 'robot-pw')).toBe(true);
    }
  });

  it('stay where an earlier attempt of their name is undone late', async () => {
    const engine = await open();
    await engine.update('role/temp', { ...TEMP, username_template: 'again' });
    const answer = await engine.read('creds/temp');
    const { username, password } = answer?.data ?? {};
    await engine.withType((type, own) =>
      type.intentTypes
        ?.find(({ kind }) => kind === 'account')
        ?.undo?.(own, { ...answer?.secret?.internal, id: 'earlier' }, new AbortController().signal),
    );
    expect(await letsIn(dn(username), password)).toBe(true);
    await engine.revoke(answer);
    expect(await letsIn(dn(username), password)).toBe(false);
    const next = await engine.read('creds/temp');
    // As after a crash: the former lease is revoked once more.
    await engine.revoke(answer);
    expect(await letsIn(dn(username), next?.data?.password)).toBe(true);
    await engine.revoke(next);
    expect([...(await engine.stored()).keys()]).toEqual(['config', 'fallback-credentials/root', 'role/temp']);
  });

  it('stay where an earlier attempt of their name is rolled back before their lease is stored', async () => {
    const engine = await open();
    await engine.update('role/temp', { ...TEMP, username_template: 'racing' });
    const earlier = { id: 'earlier', username: 'racing', ldif: `dn: ${dn('racing')}\nchangetype: delete\n` };
    (await makingAccount.record(engine.mount, earlier)).abandon({ mayStillHappen: true });
    await engine.idle();
    const answer = await engine.withSlowCommit(61_000, () => engine.read('creds/temp'));
    await engine.idle();
    expect(await letsIn(dn('racing'), answer?.data?.password)).toBe(true);
    await engine.revoke(answer);
  });

  it('get no names that mean something to the directory', async () => {
    const engine = await open();
    await engine.update('role/temp', TEMP);
    const displayName = 'ann,ou=admins\nuserPassword: x';
    const answer = await engine.read('creds/temp', {}, { caller: { displayName } });
    expect(answer?.data?.username).toMatch(/^v_ann_ou_admins_userPassword__x_temp_/);
    await engine.revoke(answer);
  });

  it.each([
    [{ creation_ldif: '' }, 'missing creation_ldif'],
    [{ deletion_ldif: 'cn: x' }, 'invalid deletion_ldif: LDIF is invalid: each record must begin with "dn: …"'],
    [{ rollback_ldif: '{{.Nobody}}: x' }, 'invalid rollback_ldif: invalid template'],
    [{ creation_ldif: 'dn: cn=x\njpegPhoto:< file:///etc/passwd' }, 'values are not read from URLs'],
    [{ default_ttl: '5h' }, 'not be greater than max_ttl'],
  ])('need a role that makes sense, unlike %j', async (fields, message) => {
    const engine = await open();
    await expect(engine.update('role/temp', { ...TEMP, ...fields })).rejects.toThrow(message);
  });
});

describe('static roles', () => {
  it('change the password at once, at its time and when they are told to', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('static-role/robot', { username: 'robot', rotation_period: '1h' });
    const password = async (): Promise<unknown> => (await engine.read('static-cred/robot'))?.data?.password;
    const first = await password();
    expect(await letsIn(dn('robot'), 'robot-pw')).toBe(false);
    expect(await letsIn(dn('robot'), first)).toBe(true);
    await engine.update('rotate-role/robot');
    const second = await password();
    expect((await engine.read('static-cred/robot'))?.data).toMatchObject({ last_password: first, ttl: 3600 });
    await engine.clock.advance(3_600_000);
    await engine.idle();
    const third = await password();
    expect(new Set([first, second, third]).size).toBe(3);
    expect(await letsIn(dn('robot'), third)).toBe(true);
  });

  it('go on where a directory that remembers passwords has the next one already', async () => {
    const policy = `dn: cn=policy,${SERVICES}\nobjectClass: person\nobjectClass: pwdPolicy\ncn: policy\nsn: policy`;
    strict = await runSlapd({
      ldif: `${LDIF}\n${policy}\npwdAttribute: userPassword\npwdInHistory: 5\n`,
      settings: ['moduleload ppolicy'],
      databaseSettings: [
        `access to * by dn.exact="${dn('steward')}" write by anonymous auth by * none`,
        'overlay ppolicy',
        `ppolicy_default "cn=policy,${SERVICES}"`,
      ],
    });
    const engine = await open();
    const url = `ldap://127.0.0.1:${String(strict.port)}`;
    await engine.update('config', { url, binddn: dn('steward'), bindpass: 'steward-pw' });
    await engine.update('static-role/robot', { username: 'robot', rotation_period: '1h' });
    const password = async (): Promise<unknown> => (await engine.read('static-cred/robot'))?.data?.password;
    const present = String(await password());
    // As after a change whose answer was lost.
    await engine.mount.transact(async (view) => {
      const role = await staticRoles.get(view, 'robot');
      if (role) staticRoles.put(view, 'robot', { ...role, password: 'former', nextPassword: present });
    });
    await engine.update('rotate-role/robot');
    expect(await password()).toBe(present);
    await engine.update('rotate-role/robot');
    expect(await password()).not.toBe(present);
  });

  it('have accounts that nobody else manages', async () => {
    const engine = await open();
    await engine.update('static-role/a', { username: 'one', dn: dn('one'), rotation_period: 60 });
    await expect(engine.update('static-role/b', { username: 'ONE', rotation_period: 60 })).rejects.toThrow(
      'already managed',
    );
    await expect(engine.update('library/b', { service_account_names: 'two,one' })).rejects.toThrow('already managed');
    await engine.delete('static-role/a');
    await engine.update('library/b', { service_account_names: 'two,one' });
  });

  it('do not have the accounts of others by another name, nor binddn', async () => {
    const engine = await open();
    await engine.update('static-role/a', { username: 'one', rotation_period: 60 });
    await engine.update('library/b', { service_account_names: 'two' });
    const password = (await engine.read('static-cred/a'))?.data?.password;
    for (const account of [
      { username: 'one ' },
      { username: 'mine', dn: dn('one') },
      { username: 'mine', dn: `2.5.4.3= ONE,${SERVICES}` },
      { username: 'mine', dn: dn('two') },
      { username: 'mine', dn: dn('two'), skip_import_rotation: true },
    ])
      await expect(engine.update('static-role/mine', { ...account, rotation_period: 60 })).rejects.toThrow(
        'already managed',
      );
    expect(await letsIn(dn('one'), password)).toBe(true);
    await engine.update('config', { binddn: dn('steward').toUpperCase(), bindpass: 'steward-pw' });
    await expect(engine.update('static-role/mine', { username: 'steward', rotation_period: 60 })).rejects.toThrow(
      'is the binddn',
    );
    await engine.delete('static-role/a');
    await engine.update('static-role/mine', { username: 'mine', dn: dn('one'), rotation_period: 60 });
  });

  it.each([
    ['static-role/own', { username: 'steward', rotation_period: 3600 }],
    ['library/own', { service_account_names: 'steward' }],
  ])(
    '%s keeps its account from becoming binddn, and does not hand out that of a stored binddn',
    async (path, fields) => {
      const engine = await open();
      await engine.update(path, fields);
      const handOut = () =>
        path === 'library/own' ? engine.update(`${path}/check-out`) : engine.read('static-cred/own');
      const bindpass = 'steward-pw';
      await asked(SLAPD_ADMIN.dn, SLAPD_ADMIN.password, (directory) => directory.setPassword(dn('steward'), bindpass));
      await expect(engine.update('config', { binddn: dn('steward'), bindpass })).rejects.toThrow(
        'binddn: a static role',
      );
      await engine.mount.transact(async (view) => {
        const config = await configOf(view);
        const directory = { ...config.directory, bindDn: dn('steward'), bindPassword: bindpass };
        configs.put(view, CONFIG, { ...config, directory });
      });
      await expect(handOut()).rejects.toThrow('is the binddn');
      if (path !== 'library/own') await expect(engine.update('rotate-role/own')).rejects.toThrow('is the binddn');
      expect(await letsIn(dn('steward'), bindpass)).toBe(true);
      await engine.update('config', settings());
      expect((await handOut())?.data?.password).toEqual(expect.any(String));
    },
  );

  it('do not hand out the password of a binddn that is no DN', async () => {
    const engine = await open();
    await engine.update('static-role/own', { username: 'one', rotation_period: 3600 });
    const bindpass = (await engine.read('static-cred/own'))?.data?.password;
    await engine.update('config', { binddn: 'one@example.com', bindpass });
    await expect(engine.read('static-cred/own')).rejects.toThrow('has the password of binddn');
  });

  it('refuse accounts that are not there, or not to be told apart', async () => {
    const engine = await open();
    const role = { username: 'nobody)(cn=*', rotation_period: 60 };
    await expect(engine.update('static-role/x', role)).rejects.toThrow('but received 0');
    await engine.update('config', { userattr: 'objectclass' });
    await expect(engine.update('static-role/x', { ...role, username: 'person' })).rejects.toThrow('but received 2');
    expect(await engine.list('static-role')).toEqual([]);
  });

  it('may leave the first password as it is', async () => {
    const engine = await open();
    const role = { username: 'steward', rotation_period: 60, skip_import_rotation: true };
    await engine.update('static-role/steward', role);
    expect(await letsIn(dn('steward'), 'steward-pw')).toBe(true);
    expect((await engine.read('static-cred/steward'))?.data?.password).toBe('');
    expect(engine.warnings).toHaveLength(1);
    // The time of the first change follows the rotation.
    await engine.update('static-role/steward', { rotation_period: '1h' });
    await engine.clock.advance(60_000);
    await engine.update('static-role/steward', { rotation_period: '1h' });
    expect((await engine.read('static-cred/steward'))?.data?.ttl).toBe(3540);
  });
});

describe('a library', () => {
  const ann = { caller: { entityId: 'ann', saltedTokenId: 'a' } };
  const bob = { caller: { entityId: 'bob', saltedTokenId: 'b' } };

  it.each(['a new address', 'the deletion'])('checks an account in after %s of the configuration', async (change) => {
    const engine = await open({ conflicts: true });
    await engine.update('library/set', { service_account_names: 'one' });
    const lent = await engine.update('library/set/check-out', {}, ann);
    if (change === 'the deletion') await engine.delete('config');
    else await engine.update('config', { ...settings(), url: address().replace('127.0.0.1', 'localhost') });
    await engine.revoke(lent);
    expect(engine.warnings).toEqual([]);
    expect(await letsIn(dn('one'), lent?.data?.password)).toBe(false);
    await engine.update('config', settings());
    const next = await engine.update('library/set/check-out', {}, bob);
    expect(await letsIn(dn('one'), next?.data?.password)).toBe(true);
  });

  it('lends each account to one client, and changes its password when it comes back', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('library/set', { service_account_names: 'one,two', ttl: '1h', max_ttl: '2h' });
    const first = await engine.update('library/set/check-out', { ttl: '10m' }, ann);
    expect(first?.secret).toMatchObject({ ttlSeconds: 600, maxTtlSeconds: 7200 });
    const second = await engine.update('library/set/check-out', {}, bob);
    expect([first, second].map((answer) => answer?.data?.service_account_name)).toEqual(['one', 'two']);
    expect(await letsIn(dn('one'), first?.data?.password)).toBe(true);
    await expect(engine.update('library/set/check-out', {}, bob)).rejects.toThrow('No service accounts available');
    await expect(engine.update('library/set', { service_account_names: 'two' })).rejects.toThrow('checked out');
    await expect(engine.delete('library/set')).rejects.toThrow('checked out');
    expect((await engine.read('library/set/status'))?.data).toMatchObject({
      one: { available: false, borrower_entity_id: 'ann' },
    });
    await engine.revoke(first);
    expect(await letsIn(dn('one'), first?.data?.password)).toBe(false);
    expect((await engine.read('library/set/status'))?.data?.one).toEqual({ available: true });
  });

  it('takes accounts back from their borrowers and from those who manage it', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('library/set', { service_account_names: 'one,two' });
    const lent = await engine.update('library/set/check-out', {}, ann);
    const names = { service_account_names: 'one' };
    await expect(engine.update('library/set/check-in', names, bob)).rejects.toThrow("wasn't checked out by the caller");
    expect((await engine.update('library/set/check-in', {}, bob))?.data).toEqual({ check_ins: [] });
    expect((await engine.update('library/set/check-in', {}, ann))?.data).toEqual({ check_ins: ['one'] });
    await expect(engine.renew(lent, 60)).rejects.toThrow('already checked in');
    const next = await engine.update('library/set/check-out', {}, bob);
    // The lease of the former borrower ends, and takes nothing from the next one.
    await engine.revoke(lent);
    expect(await letsIn(dn('one'), next?.data?.password)).toBe(true);
    expect((await engine.update('library/manage/set/check-in', names, ann))?.data).toEqual({ check_ins: ['one'] });
    await expect(engine.update('library/manage/set/check-in', { service_account_names: 'robot' }, ann)).rejects.toThrow(
      'not found in the library',
    );
  });
});

it('takes an account from nobody who got it after it was checked in, however often that was asked for', async () => {
  const bob = { caller: { entityId: 'bob' } };
  let made = 0;
  let lent: Awaited<ReturnType<OpenEngine['update']>>;
  const checkOut = async () => (lent ??= await engine.update('library/set/check-out', {}, bob).catch(() => undefined));
  const generatePassword = async (): Promise<string> => {
    // Between two check-ins there is a moment in which the account is free.
    if (made++ > 0) await checkOut();
    return `made-${String(made)}`;
  };
  const engine = await open({ system: { generatePassword } });
  await engine.update('library/set', { service_account_names: 'one' });
  const ann = { caller: { entityId: 'ann' } };
  await engine.update('library/set/check-out', {}, ann);
  await Promise.all([1, 2, 3].map(() => engine.update('library/set/check-in', {}, ann)));
  await checkOut();
  expect(await letsIn(dn('one'), lent?.data?.password)).toBe(true);
  expect((await engine.read('library/set/status'))?.data).toMatchObject({ one: { borrower_entity_id: 'bob' } });
});

describe('the configuration of the directory', () => {
  it('gets another password for binddn, by which all goes on', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('config', { binddn: dn('steward'), bindpass: 'steward-pw' });
    await engine.update('rotate-root');
    expect(await letsIn(dn('steward'), 'steward-pw')).toBe(false);
    await engine.update('rotate-root');
    expect((await engine.read('config'))?.data).toMatchObject({ last_bind_password_rotation: expect.any(String) });
    await expect(engine.update('config', { url: 'ldap://other.example' })).rejects.toThrow('bindpass');
  });

  it('rotates the password of binddn on a schedule, until the configuration is deleted', async () => {
    const engine = await open();
    const hourPasses = async (): Promise<void> => {
      await engine.clock.advance(3_600_000);
      await engine.idle();
    };
    await asked(SLAPD_ADMIN.dn, SLAPD_ADMIN.password, (directory) => directory.setPassword(dn('steward'), 'hourly'));
    await engine.update('config', { binddn: dn('steward'), bindpass: 'hourly', rotation_period: '1h' });
    await hourPasses();
    expect(await letsIn(dn('steward'), 'hourly')).toBe(false);
    const { bindPassword } = (await configOf(engine.mount.view)).directory;
    await engine.delete('config');
    await engine.update('config', { url: address(), binddn: dn('steward'), bindpass: bindPassword });
    await hourPasses();
    expect(await letsIn(dn('steward'), bindPassword)).toBe(true);
  });

  it('restores the password of binddn where the new one does not bind', async () => {
    // OpenLDAP takes it for a hash.
    const engine = await open({ system: { generatePassword: () => Promise.resolve('{SSHA}abcd') } });
    await asked(SLAPD_ADMIN.dn, SLAPD_ADMIN.password, (directory) => directory.setPassword(dn('steward'), 'known'));
    await engine.update('config', { binddn: dn('steward'), bindpass: 'known' });
    await expect(engine.update('rotate-root')).rejects.toThrow('the old password was restored');
    expect(await letsIn(dn('steward'), 'known')).toBe(true);
    expect(await engine.update('check')).toBeUndefined();
  });

  it('keeps the new password of an unfinished rotation when the same url and binddn are written', async () => {
    const engine = await open();
    await engine.update('config', { bindpass: 'former' });
    await engine.mount.transact(async (view) =>
      configs.put(view, CONFIG, { ...(await configOf(view)), nextPassword: SLAPD_ADMIN.password }),
    );
    await engine.update('config', { url: address(), binddn: SLAPD_ADMIN.dn });
    expect(await engine.update('check')).toBeUndefined();
  });

  it('is told where the directory is away or does not let binddn in', async () => {
    const engine = await open();
    await engine.update('role/temp', TEMP);
    await engine.update('config', { bindpass: 'wrong' });
    await expect(engine.read('creds/temp')).rejects.toMatchObject({ code: 'outside-failed' });
    await engine.update('config', { url: 'ldap://127.0.0.1:1', bindpass: 'x' });
    await expect(engine.read('creds/temp')).rejects.toMatchObject({ code: 'outside-failed' });
    await expect(engine.update('config', { schema: 'other' })).rejects.toThrow('Supported schemas');
  });
});

it('resets a timeout that is sent as null to its default', async () => {
  const engine = await open();
  await engine.update('config', { connection_timeout: 5, request_timeout: 6 });
  await engine.update('config', { connection_timeout: null });
  expect((await engine.read('config'))?.data).toMatchObject({ connection_timeout: 30, request_timeout: 6 });
  await engine.update('config', { request_timeout: null });
  expect((await engine.read('config'))?.data).toMatchObject({ connection_timeout: 30, request_timeout: 90 });
});

it('changes no password of a library that names an unknown account', async () => {
  const engine = await open();
  await engine.update('role/temp', TEMP);
  const creds = await engine.read('creds/temp');
  const { username, password } = creds?.data ?? {};
  await expect(engine.update('library/typo', { service_account_names: [username, 'nobody'] })).rejects.toThrow(
    '"nobody"',
  );
  expect(await letsIn(dn(username), password)).toBe(true);
  await engine.revoke(creds);
});

it('revokes an account after its configuration has moved, and was deleted', async () => {
  const engine = await open();
  await engine.update('role/temp', TEMP);
  const moved = await engine.read('creds/temp');
  await engine.update('config', { ...settings(), url: 'ldap://127.0.0.1:1' });
  await engine.delete('config');
  await engine.revoke(moved);
  expect(await letsIn(dn(moved?.data?.username), moved?.data?.password)).toBe(false);
});
