import { DEFAULT_POLICY, parsePolicy } from '@coffer/core-policies';
import type { JsonObject } from '@coffer/sdk';
import { checkUpgrade } from './upgrade-check.ts';

const rule = (path: string, capabilities: string, more = ''): string =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities.split(' ').filter(Boolean))}\n ${more}\n}\n`;
const CIDR = 'allowed_client_cidrs = ["10.0.0.0/8"]';
const MFA = 'mfa_methods = ["phone"]';
const APPROVAL = 'control_group { factor "f" { identity { group_names = ["g"] } } }';
const MEMBER = { 'pay/member': rule('kv/*', 'read') };
const HR = rule('secret/data/hr/*', 'deny') + rule('secret/metadata/hr/*', 'deny');

/** @param more other responses; null for 403 */
async function found(policies: Record<string, string>, more: Record<string, JsonObject | null> = {}) {
  const names = Object.keys(policies);
  const responses: Record<string, JsonObject | null> = {
    'sys/namespaces/': { keys: ['pay/'] },
    'sys/mounts': { 'secret/': { type: 'kv', options: { version: '2' } }, 'kv/': { type: 'kv', options: null } },
    'sys/auth': {},
    'sys/policies/acl/': { keys: names.filter((name) => !name.includes('/')) },
    'pay/sys/mounts': {},
    'pay/sys/auth': {},
    'pay/sys/policies/acl/': { keys: names.flatMap((name) => name.split('/')[1] ?? []) },
    'pay/identity/group/id/': { keys: ['g'] },
    ...more,
  };
  for (const [name, policy] of Object.entries(policies)) {
    parsePolicy(name, policy);
    responses[name.replace(/\w+$/, 'sys/policies/acl/$&')] = { policy };
  }
  const report = await checkUpgrade((_, path) => {
    const data = responses[path];
    return Promise.resolve(data ? { status: 200, data } : { status: data === null ? 403 : 404, errors: [] });
  }, '');
  expect(report.complete).toBe(true);
  return report.security_fixes.map(({ name, together_with: others, fix }) => `${[name, ...others].join('+')} ${fix}`);
}

describe('policies that security fixes affect', () => {
  it.each<[string, Record<string, string>]>([
    ['a+pay/member ancestor-restrictions', { ...MEMBER, a: rule('pay/kv/prod/*', 'read', CIDR) }],
    ['a+pay/member ancestor-restrictions', { ...MEMBER, a: rule('+/kv/{{identity.entity.id}}', '') }],
    ['a+pay/member ancestor-restrictions', { ...MEMBER, a: rule('pay/*', 'deny') + rule('pay/kv/*', 'list') }],
    ['a+pay/member ancestor-restrictions', { ...MEMBER, a: rule('pay/*', 'list', MFA) }],
    ['a approver-restrictions', { a: rule('sys/control-group/*', 'deny'), b: rule('db/x', 'read', APPROVAL) }],
    ['a+b created-tokens', { a: rule('db/x', 'read', MFA), b: rule('auth/token/create/ci', 'update') }],
    ['a+pay/b created-tokens', { a: rule('pay/kv/*', 'deny'), 'pay/b': rule('auth/token/create', 'update sudo') }],
    ['a own-mfa-method', { a: rule('identity/entity/merge', 'update') + rule('db/x', 'read', MFA) }],
    ['a detailed-lists', { a: rule('sys/*', 'deny') + rule('sys/policies/*', 'update') }],
    ['a+b sudo-copy', { a: rule('sys/*', 'update sudo') + rule('secret/*', 'delete'), b: rule('secret/data/x', '') }],
    [
      'a sudo-copy',
      { a: rule('sys/secrets/move', 'update sudo') + rule('secret/*', 'delete') + rule('secret/data/*', 'read', MFA) },
    ],
    ['a detailed-lists', { a: rule('secret/*', 'list') + rule('secret/metadata/hr/*', 'list', CIDR) }],
    ['a+b detailed-lists', { a: rule('sys/policies/*', 'list'), b: rule('sys/policies/acl/x', '') }],
    ['a scan', { a: rule('kv/*', 'scan') + rule('kv/hr/*', 'list', APPROVAL) }],
    ['a revoke-batch', { a: rule('auth/token/revoke-batch', 'update') + rule('auth/token/revoke*', '') }],
    ['a search', { a: rule('secret/*', 'read') + HR }],
    ['a+b search', { a: rule('secret/*', 'read'), b: HR }],
    ['a search', { a: rule('secret/subkeys/*', 'read') }],
    ['a events', { a: rule('kv/*', 'subscribe', 'subscribe_event_types = ["*"]\nmin_wrapping_ttl = 1') }],
    ['a+b own-mfa-enrollment', { a: rule('sys/*', 'read'), b: rule('db/x', 'read', MFA) }],
    ['a+b own-mfa-method', { a: rule('sys/mfa/method/totp/+/admin-destroy', 'update'), b: rule('db/x', 'read', MFA) }],
    ['a mount-config', { a: rule('sys/mounts/team-*', 'update', 'denied_parameters = { max_lease_ttl = [] }') }],
    [
      'a+b wrapping-ttl',
      { a: rule('x', 'read', 'max_wrapping_ttl = 9'), b: rule('x', 'read', 'max_wrapping_ttl = 5') },
    ],
    [
      'a+b wrapping-ttl',
      { a: rule('x', 'read', 'min_wrapping_ttl = 0'), b: rule('x', 'read', 'min_wrapping_ttl = 5') },
    ],
    ['a denied-values', { a: rule('kv/*', 'update', 'denied_parameters = { env = ["prod"] }') }],
    ['a template-values', { a: rule('kv/*', 'read') + rule('kv/{{identity.entity.metadata.id}}/*', 'read', MFA) }],
    ['a+b template-values', { a: rule('kv/{{identity.entity.name}}', 'read'), b: rule('kv/eu/*', 'read update') }],
    ['a retire-batch-keys', { a: rule('sys/rotate/*', 'update sudo') + rule('sys/leases/revoke-prefix/+', 'update') }],
  ])('names %s (%#)', async (finding, policies) => {
    expect(await found(policies)).toEqual([finding]);
  });

  it.each<Record<string, string>>([
    {
      ...MEMBER,
      default: DEFAULT_POLICY,
      admin: rule('*', 'create read update delete list sudo'),
      app: rule('secret/data/app/*', 'read') + rule('secret/+/hr/*', 'deny') + rule('kv/hr/*', 'deny'),
      ci: rule('auth/approle/role/+/secret-id', 'update', 'max_wrapping_ttl = 60') + rule('pay/*', 'deny'),
      users: rule('auth/userpass/users/*', 'update', 'denied_parameters = { token_policies = ["admin"], ttl = [] }'),
      locked: rule('sys/*', 'deny'),
    },
    { a: rule('secret/*', 'read') + HR + rule('secret/subkeys/hr/*', 'deny') },
    { a: rule('db/x', 'read', MFA) + rule('sys/mfa/method/totp/phone/generate', 'read') + rule('sys/*', 'read') },
    { ...MEMBER, a: rule('pay/kv/*', 'read', MFA) + rule('pay/db/*', '') },
    { ...MEMBER, a: rule('pay/*', '', 'expiration = "2001-01-01T00:00:00Z"') },
    { a: rule('kv/*', 'read') + rule('kv/{{identity.entity.id}}/*', 'read', MFA) },
    { a: rule('kv/*', 'read') + rule('kv/{{identity.entity.name}}/*', 'read update') },
  ])('names no policy whose meaning stays (%#)', async (policies) => {
    expect(await found(policies)).toEqual([]);
  });

  it('names mount administrators only where there may be managed keys', async () => {
    const a = rule('sys/mounts/*', 'update');
    const keys = { 'sys/managed-keys/awskms/': { keys: ['ca'] } };
    expect(await found({ a })).toEqual([]);
    expect(await found({ a: rule('sys/managed-keys/awskms/*', 'delete') }, keys)).toEqual(['a managed-keys']);
    expect(await found({ a }, keys)).toEqual(['a managed-keys']);
    expect(await found({ a }, { 'sys/managed-keys/pkcs11/': null })).toEqual(['a managed-keys']);
    expect(await found({ a: a + rule('sys/managed-keys/awskms/ca', 'update') }, keys)).toEqual([]);
  });
});
