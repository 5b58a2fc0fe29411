import type { Step } from '../translate/found.ts';
import { AccessGuard } from './access-guard.ts';

const POLICIES = { name: 'policies', access: 'restricts' } as const;
const IDENTITY = { name: 'identity/', access: 'restricts' } as const;
const LDAP = { name: 'auth/ldap/', access: 'grants' } as const;
const TOKENS = { name: 'tokens', access: 'grants' } as const;

const step = (body: Step['body'] = {}, more: Partial<Step> = {}): Step => ({
  what: 'groups',
  path: 'a',
  body,
  ...more,
});

function without(policyName: string): AccessGuard {
  const guard = new AccessGuard();
  guard.noteFailure(POLICIES, step({}, { policyName }));
  return guard;
}

describe('AccessGuard', () => {
  it.each([
    { policies: ['app', 'deny'] },
    { token_policies: ['Deny'] },
    { allowed_policies: ['deny'] },
    { value: 'app, deny' },
    { token_policies: ['team-{{.team}}'] },
  ])('holds back %j if the policy is missing', (body) => {
    expect(without('deny').check(TOKENS, step(body))).toContain('the policy "deny"');
  });

  it('lets through what names other policies, secrets, and policies of other namespaces', () => {
    const guard = without('deny');
    expect(guard.check(TOKENS, step({ policies: ['app'] }))).toBeUndefined();
    expect(guard.check({ name: 'kv/' }, step({ policies: ['deny'] }))).toBeUndefined();
    expect(guard.check({ ...LDAP, namespace: 'team/' }, step({ policies: ['deny'] }))).toBeUndefined();
  });

  it('holds back all credentials without the default policy', () => {
    expect(without('default').check(LDAP, step())).toContain('the policy "default"');
  });

  it('holds back credentials in a namespace and below after a restriction failed', () => {
    const guard = new AccessGuard();
    guard.noteFailure({ ...IDENTITY, namespace: 'team/' }, step({}, { restricts: true }));
    const held = ['', 'other/', 'team/', 'team/sub/'].map((namespace) => guard.check({ ...LDAP, namespace }, step()));
    expect(held.map(Boolean)).toEqual([false, false, true, true]);
    expect(guard.check({ ...IDENTITY, namespace: 'team/' }, step())).toBeUndefined();
  });

  it('holds back the rest of an auth method after one of its mappings failed, but not after a role', () => {
    const guard = new AccessGuard();
    guard.noteFailure(LDAP, step());
    expect(guard.check(LDAP, step())).toBeUndefined();
    guard.noteFailure(LDAP, step({}, { restricts: true }));
    expect(guard.check(LDAP, step())).toContain('one of the groups of auth/ldap/');
    expect(guard.check(TOKENS, step())).toBeUndefined();
  });
});
