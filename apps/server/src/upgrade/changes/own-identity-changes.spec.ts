/* These objects need a cloud or a directory. e2e/releases/changed-objects.test.mjs has the others, on real servers. */
import type { JsonObject } from '@coffer/sdk';
import { checkImportSource } from '../upgrade-check.ts';

const OWN = 'mount@shop.iam.gserviceaccount.com';
const ACCOUNTS = {
  'sys/mounts': { 'gcp/': { type: 'gcp' } },
  'gcp/static-account/': { keys: ['own'] },
  'gcp/static-account/own': { service_account_email: OWN.toUpperCase() },
  'gcp/impersonated-account/': { keys: ['other'] },
  'gcp/impersonated-account/other': { service_account_email: 'app@shop.iam.gserviceaccount.com' },
};

async function findingsOf(responses: Readonly<Record<string, JsonObject>>): Promise<readonly string[]> {
  const report = await checkImportSource((_, path) => {
    const data = path === 'sys/auth' ? {} : responses[path];
    return Promise.resolve(data ? { status: 200, data } : { status: 404, errors: [] });
  });
  expect(report.unknown).toEqual([]);
  return report.changed_objects.map(
    ({ code, path, needs_action: needsAction }) => `${code} ${path} ${String(needsAction)}`,
  );
}

describe("roles that may hand out the mount's own identity", () => {
  it('need action where the mount shows its account', async () => {
    const config = { identity_token_audience: 'a', service_account_email: OWN };
    expect(await findingsOf({ ...ACCOUNTS, 'gcp/config': config })).toEqual([
      'own-identity gcp/static-account/own true',
    ]);
  });

  it('are all listed where it does not', async () => {
    expect(await findingsOf({ ...ACCOUNTS, 'gcp/config': { service_account_email: '' } })).toEqual([
      'possibly-own-identity gcp/static-account/own false',
      'possibly-own-identity gcp/impersonated-account/other false',
    ]);
  });

  it.each([
    ['own-identity aws/roles/full true', { role_arn: 'arn:mount' }],
    ['possibly-own-identity aws/roles/full false', {}],
  ])('are the AWS roles without a session policy: %s', async (finding, config) => {
    const role = { credential_type: 'assumed_role', role_arns: ['arn:mount'], policy_arns: null };
    const findings = await findingsOf({
      'sys/mounts': { 'aws/': { type: 'aws' } },
      'aws/config/root': config,
      'aws/roles/': { keys: ['full', 'limited'] },
      'aws/roles/full': role,
      'aws/roles/limited': { ...role, policy_arns: ['arn:policy'] },
    });
    expect(findings).toEqual([finding]);
  });

  it('are the LDAP roles and libraries with the bind user', async () => {
    const findings = await findingsOf({
      'sys/mounts': { 'ldap/': { type: 'openldap' } },
      'ldap/config': { binddn: 'cn=Admin,dc=shop' },
      'ldap/static-role/': { keys: ['folder/', 'other'] },
      'ldap/static-role/folder/': { keys: ['own'] },
      'ldap/static-role/folder/own': { dn: 'cn=admin,dc=shop', username: 'a' },
      'ldap/static-role/other': { dn: 'cn=admin,dc=other', username: 'admin' },
      'ldap/library/': { keys: ['own'] },
      'ldap/library/own': { service_account_names: ['app', 'admin'] },
    });
    expect(findings).toEqual([
      'own-identity ldap/static-role/folder/own true',
      'own-identity ldap/library/own true',
      'shared-account ldap/static-role/folder/own true',
    ]);
  });

  it('are the Azure roles with an existing application', async () => {
    const findings = await findingsOf({
      'sys/mounts': { 'azure/': { type: 'azure' } },
      'azure/roles/': { keys: ['existing', 'dynamic'] },
      'azure/roles/existing': { application_object_id: '1' },
      'azure/roles/dynamic': { application_object_id: '' },
    });
    expect(findings).toEqual(['possibly-own-identity azure/roles/existing false']);
  });
});
