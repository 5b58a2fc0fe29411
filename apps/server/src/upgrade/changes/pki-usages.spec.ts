import type { JsonObject } from '@coffer/sdk';
import { checkImportSource } from '../upgrade-check.ts';

const RESPONSES: Readonly<Record<string, JsonObject>> = {
  'sys/auth': {},
  'sys/mounts': { 'pki/': { type: 'pki' } },
  'pki/roles/': { keys: ['basic', 'extended', 'flagged', 'mixed', 'none'] },
  'pki/roles/basic': { key_usage: ['Signature'] },
  'pki/roles/extended': { ext_key_usage: ['Client'], server_flag: false },
  'pki/roles/flagged': { ext_key_usage: ['Client'], server_flag: true },
  'pki/roles/mixed': { key_usage: ['Signature', 'DigitalSignature'] },
  'pki/roles/none': { key_usage: null, ext_key_usage: [] },
};

it('lists the PKI roles whose usages restrict nothing, with the field', async () => {
  const report = await checkImportSource((_, path) => {
    const data = RESPONSES[path];
    return Promise.resolve(data ? { status: 200, data } : { status: 404, errors: [] });
  });
  expect(report.changed_objects.filter(({ code }) => code === 'pki-unknown-usages')).toMatchObject([
    { path: 'pki/roles/basic', detail: 'key_usage', needs_action: true },
    { path: 'pki/roles/extended', detail: 'ext_key_usage', needs_action: true },
  ]);
});
