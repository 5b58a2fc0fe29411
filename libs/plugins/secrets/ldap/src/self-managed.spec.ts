import { Directory, directorySettings } from '@coffer/ldap-client';
import { NEVER_ABORTED } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import { runSlapd } from '@coffer/testing/databases';
import { LdapEngine } from './ldap.engine.ts';

const BASE = 'dc=example,dc=com';
const dn = `cn=robot,${BASE}`;
const LDIF = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  `dn: ${dn}\nobjectClass: person\ncn: robot\nsn: robot\nuserPassword: initial\n`,
];
const role = { username: 'robot', dn, password: 'initial', rotation_period: 3600 };

const engine = await openEngine(new LdapEngine());
let slapd: Awaited<ReturnType<typeof runSlapd>>;
let url: string;
beforeAll(async () => {
  slapd = await runSlapd({ ldif: LDIF.join('\n') });
  url = `ldap://127.0.0.1:${String(slapd.port)}`;
  await engine.update('config', { url, self_managed: true });
});
afterAll(async () => {
  await engine.close();
  await slapd.program.remove();
});

describe('a self-managed mount', () => {
  it.each([
    ['config', { self_managed: false }, 'cannot be changed'],
    ['config', { bindpass: 'a' }, 'cannot be combined'],
    ['static-role/a', { ...role, password: 'wrong' }, 'the LDAP server rejects it'],
    ['static-role/a', { ...role, password: '' }, 'dn and password are required'],
    ['library/a', { service_account_names: 'robot' }, 'only static roles'],
    ['role/a', {}, 'only static roles'],
  ])('rejects %s with %j', (path, sent, message) => expect(engine.update(path, sent)).rejects.toThrow(message));

  it('rotates as the account, and keeps the new password when the first write is repeated', async () => {
    expect((await engine.read('config'))?.data).toMatchObject({ self_managed: true });
    await engine.update('static-role/a', { ...role, skip_import_rotation: true });
    await engine.update('static-role/a', { dn: '' });
    await engine.update('rotate-role/a');
    await engine.update('static-role/a', role);
    expect(String(engine.warnings)).toContain('password was not stored');
    const password = String((await engine.read('static-cred/a'))?.data?.password);
    const directory = await Directory.connect(directorySettings({ url } as never), NEVER_ABORTED);
    expect([await directory.letsIn(dn, 'initial'), await directory.letsIn(dn, password)]).toEqual([false, true]);
    directory.close();
  });

  it("does not send the roles' passwords to another server", async () => {
    const moved = { url: 'ldap://127.0.0.1:1', self_managed: true };
    await expect(engine.update('config', moved)).rejects.toThrow('would be sent to another server');
    await engine.delete('config');
    await expect(engine.update('config', moved)).rejects.toThrow('would be sent to another server');
    await expect(engine.update('config', { url, binddn: dn, bindpass: 'a' })).rejects.toThrow('cannot be changed');
  });
});
