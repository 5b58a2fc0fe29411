import { freePort, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { LDIF, SCHEMA } from './directory.fixture.ts';
import { LdapMethod } from './ldap.engine.ts';

describe('the connection test of the LDAP auth method', () => {
  let slapd: RunningSlapd;
  let engine: OpenEngine;
  let url: string;
  const account = { binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password };

  beforeAll(async () => {
    slapd = await runSlapd({ ldif: LDIF, settings: SCHEMA });
    url = `ldap://127.0.0.1:${String(slapd.port)}`;
  });
  afterAll(() => slapd.program.remove());
  beforeEach(async () => {
    engine = await openEngine(new LdapMethod(), { kind: 'auth' });
  });
  afterEach(() => engine.close());

  it('tests values without storing them', async () => {
    await engine.update('check', { url, ...account, userdn: 'ou=people,dc=example,dc=com' });
    expect((await engine.read('config'))?.data).toMatchObject({ binddn: '', userdn: '' });
  });

  it('names what is wrong', async () => {
    await engine.update('config', { url, ...account });
    await engine.update('check', {});
    await expect(engine.update('check', { bindpass: 'wrong' })).rejects.toThrow('failed to bind with the BindDN');
    await expect(engine.update('check', { userdn: 'ou=none,dc=example,dc=com' })).rejects.toThrow(/^userdn: /);
    await expect(engine.update('check', { groupdn: 'ou=none,dc=example,dc=com' })).rejects.toThrow(/^groupdn: /);
    const closed = `ldap://127.0.0.1:${String(await freePort())}`;
    await expect(engine.update('check', { url: closed, ...account })).rejects.toThrow('ECONNREFUSED');
  });

  it('does not send the stored password to another address', async () => {
    await engine.update('config', { url, ...account });
    const other = `ldap://127.0.0.1:${String(await freePort())}`;
    await expect(engine.update('check', { url: other })).rejects.toThrow(
      'bindpass must be sent again when url changes',
    );
  });

  it('warns where there is no account to test', async () => {
    const response = await engine.update('check', { url });
    expect(response?.warnings).toEqual([expect.stringContaining('only the connection')]);
  });
});
