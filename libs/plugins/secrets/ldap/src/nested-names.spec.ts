import { Directory } from '@coffer/ldap-client';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { SLAPD_ADMIN, runSlapd } from '@coffer/testing/databases';
import type { RunningSlapd } from '@coffer/testing/databases';
import { jest } from '@jest/globals';
import { LdapEngine } from './ldap.engine.ts';

const BASE = 'dc=example,dc=com';
const person = (cn: string): string => `dn: cn=${cn},${BASE}\nobjectClass: person\ncn: ${cn}\nsn: ${cn}\n`;
const LDIF = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  person('robot'),
  person('one'),
];

let slapd: RunningSlapd;
let engine: OpenEngine;

beforeAll(async () => {
  slapd = await runSlapd({ ldif: LDIF.join('\n') });
});
afterAll(() => slapd.program.remove());
beforeEach(async () => {
  engine = await openEngine(new LdapEngine());
  const url = `ldap://127.0.0.1:${String(slapd.port)}`;
  await engine.update('config', { url, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password, userdn: BASE });
});
afterEach(async () => {
  jest.restoreAllMocks();
  await engine.close();
});

describe('names with slashes', () => {
  it('work for static roles, which are listed by path and rotated', async () => {
    await engine.update('static-role/Org/Web', { username: 'robot', rotation_period: 3600 });
    expect(await engine.list('static-role')).toEqual(['org/']);
    expect(await engine.list('static-role/org/')).toEqual(['web']);
    const { password } = (await engine.read('static-cred/org/web'))?.data ?? {};
    await engine.update('rotate-role/org/web');
    expect((await engine.read('static-cred/org/web'))?.data).toMatchObject({ last_password: password });
  });

  it('work for libraries, in any case', async () => {
    await engine.update('library/org/pool', { service_account_names: 'one' });
    expect(await engine.list('library/org/')).toEqual(['pool']);
    for (const checkIn of ['library/org/pool/check-in', 'library/manage/ORG/pool/check-in']) {
      await engine.update('library/Org/Pool/check-out');
      expect((await engine.read('library/org/pool/status'))?.data).toMatchObject({ one: { available: false } });
      expect((await engine.update(checkIn))?.data).toEqual({ check_ins: ['one'] });
    }
  });

  it.each([
    ['library/manage/pool', '"manage/" is reserved'],
    ['library/a b', 'name: expected letters'],
    ['role/org/-', 'name: expected letters'],
    ['static-role/.a', 'name: expected letters'],
  ])('do not include %s', async (path, message) => {
    await expect(engine.update(path)).rejects.toThrow(message);
  });
});

it.each([
  [{}, 'racfPassword'],
  [{ credential_type: 1 }, 'racfPassword'],
  [{ credential_type: 'phrase' }, 'racfPassPhrase'],
  [{ credential_type: 2 }, 'racfPassPhrase'],
])('with the racf schema and %j, sets %s', async (fields, attribute) => {
  // OpenLDAP lacks these attributes.
  const modify = jest.spyOn(Directory.prototype, 'modify').mockResolvedValue();
  await engine.update('config', { schema: 'racf', ...fields });
  await engine.update('static-role/web', { username: 'robot', rotation_period: 3600 });
  expect(modify.mock.calls[0]?.[1].map((change) => change.attribute)).toEqual([attribute, 'racfAttributes']);
});
