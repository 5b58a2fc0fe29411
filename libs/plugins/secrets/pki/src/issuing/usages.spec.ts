import { X509Certificate } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import { EC, csrOf } from '../issuers/authority.fixture.ts';
import { PkiEngine } from '../pki.engine.ts';
import { ANY_ROLE, roles } from './role.ts';
import { usagesFor } from './usages.ts';

const engine = await openEngine(new PkiEngine());
afterAll(() => engine.close());
await engine.update('root/generate/internal', { common_name: 'Top', ...EC });

const ROLE = { ...ANY_ROLE, allow_any_name: true, key_type: 'ec', key_bits: 256, ttl: 60, issuer_ref: 'default' };
const REQUEST = { common_name: 'a.test', csr: csrOf('/CN=a.test') };

it.each([
  ['key_usage', 'DigitalSignature'],
  ['ext_key_usage', 'ClientAuth'],
])('a stored role with only unknown names in %s issues nothing until it is corrected', async (field, correct) => {
  const role = { ...ROLE, server_flag: false, client_flag: false, ext_key_usage: ['ClientAuth'], [field]: ['Typo'] };
  await engine.mount.transact((view) => roles.put(view, 'old', role));
  for (const path of ['issue/old', 'sign/old'])
    await expect(engine.update(path, REQUEST)).rejects.toThrow(new RegExp(`role's ${field} has no known usage.*Patch`));
  await engine.patch('roles/old', { [field]: correct });
  const response = await engine.update('sign/old', REQUEST);
  expect(new X509Certificate(String(response?.data?.certificate)).keyUsage).toEqual(['1.3.6.1.5.5.7.3.2']);
});

it("ACME and EST reject a key that can have none of the role's usages", () => {
  expect(() => usagesFor(['KeyEncipherment'], 'ec')).toThrow(/key_usage.*type ec/);
  expect(usagesFor(['KeyEncipherment', 'DigitalSignature'], 'ec')).toEqual(['DigitalSignature']);
  expect(usagesFor([], 'ec')).toEqual([]);
});
