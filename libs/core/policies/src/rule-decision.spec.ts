import type { Access } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import { load, loadChanged, newPolicy } from './loaded-policy.ts';

function effectOf(
  constraints: readonly string[],
  access: Partial<Access>,
  isOld = false,
  granted = '"read", "subscribe"',
) {
  const text = constraints.map((more) => `path "a" {\ncapabilities = [${granted}]\n${more}\n}`).join('\n');
  const stored = newPolicy('root', 'p');
  const { rules } = (isOld ? load({ ...stored, text }) : loadChanged(stored, text)).parsed;
  const router = { route: () => undefined, foldsNames: () => false };
  const acl = new CompiledAcl([{ ...stored, namespacePath: '', rules }], { nowMs: () => 0 } as never, router);
  return acl.decide({ namespace: ROOT_NAMESPACE, path: 'a', operation: 'read', ...access }).effect;
}

it('takes the smallest wrapping limits that are set, as Vault does', () => {
  const served = (key: string) =>
    [undefined, 30, 60, 300].filter(
      (wrapTtlSeconds) => effectOf([`${key} = 600`, `${key} = 0`, `${key} = 60`], { wrapTtlSeconds }) === 'permit',
    );
  expect(served('max_wrapping_ttl')).toEqual([30, 60]);
  expect(served('min_wrapping_ttl')).toEqual([60, 300]);
});

it('allows a list of allowed values, unless an earlier release stored the policy', () => {
  const rules = ['allowed_parameters = { p = ["x", "y"] }'];
  expect(effectOf(rules, { data: { p: ['x'] } })).toBe('permit');
  expect(effectOf(rules, { data: { p: ['x', 'z'] } })).toBe('deny');
  expect(effectOf(rules, { data: { p: ['x'] } }, true)).toBe('deny');
});

it('denies a denied value among others in a string', () => {
  expect(effectOf(['denied_parameters = { p = ["x"] }'], { data: { p: 'z, x' } })).toBe('deny');
});

it.each([
  ['required_parameters = ["p"]', 'permit'],
  ['min_wrapping_ttl = 60', 'deny'],
  [
    'control_group = { factor "f" { controlled_capabilities = ["read"] identity { group_names = ["g"] } } }',
    'conditional',
  ],
])('decides an event under %s', (constraint, effect) => {
  expect(effectOf(['subscribe_event_types = ["kv*"]', constraint], { eventType: 'kv-v2/data-write' })).toBe(effect);
});

it.each(['conditions', 'restrictions'] as const)("holds a read's %s for an event that is granted elsewhere", (only) => {
  expect(effectOf(['allowed_client_cidrs = ["192.0.2.0/24"]'], { eventType: 'kv', only }, false, '"read"')).toBe(
    'deny',
  );
});
