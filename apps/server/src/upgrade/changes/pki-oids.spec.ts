import type { JsonObject } from '@coffer/sdk';
import type { ReadCluster } from '../cluster-reader.ts';
import { checkImportSource, checkUpgrade } from '../upgrade-check.ts';

const RESPONSES: Readonly<Record<string, JsonObject>> = {
  'sys/auth': {},
  'sys/mounts': { 'pki/': { type: 'pki' } },
  'pki/roles/': { keys: ['names', 'policies', 'valid'] },
  'pki/roles/names': { ext_key_usage_oids: ['0.41'], allowed_other_sans: ['1.50.4;UTF8:*'] },
  'pki/roles/policies': { policy_identifiers: ['1.2.3', '{"oid":"1.50.3","cps":"http://ö.test"}'] },
  'pki/roles/valid': { policy_identifiers: ['2.50.3'], ext_key_usage_oids: null, allowed_other_sans: ['*'] },
};

const send: ReadCluster = (_, path) => {
  const data = RESPONSES[path];
  return Promise.resolve(data ? { status: 200, data } : { status: 404, errors: [] });
};

it.each([
  ['an upgrade', () => checkUpgrade(send, '')],
  ['an import', () => checkImportSource(send)],
])('lists the PKI roles with an invalid OID before %s, with the field', async (_, check) => {
  const report = await check();
  expect(report.changed_objects.filter(({ code }) => code === 'pki-invalid-oid')).toMatchObject([
    { path: 'pki/roles/names', detail: 'ext_key_usage_oids: 0.41, allowed_other_sans: 1.50.4', needs_action: true },
    { path: 'pki/roles/policies', detail: 'policy_identifiers: 1.50.3', needs_action: true },
  ]);
});
