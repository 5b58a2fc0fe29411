import { load, newPolicy } from './loaded-policy.ts';

it('keeps denying for every client where an earlier release stored mfa_methods', () => {
  const text = 'path "a" { capabilities = ["read"] mfa_methods = ["m"] allowed_client_cidrs = ["127.0.0.0/8"] }';
  const stored = { ...newPolicy('root', 'p'), text };
  expect(load(stored).plainRules).toEqual([{ path: 'a', capabilities: new Set(['deny']), line: 1 }]);
  expect(load({ ...stored, supportsMfa: true }).plainRules).toMatchObject([{ mfaMethods: ['m'] }]);
});
