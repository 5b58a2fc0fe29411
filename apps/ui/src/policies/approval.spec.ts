import { approvalOf, withApproval, withoutApproval } from './approval.ts';
import { rulesOf, toggled } from './rules.ts';
import type { WrittenRule } from './rules.ts';

const POLICY = '# Shop\npath "a" {\n  capabilities = ["read", "update"] # why }\n}\npath "b" { capabilities = [] }';
const LEADS = { factor: 'approvers', groups: ['leads'], approvals: '2', controlled: ['update'] };

function ruleIn(text: string): WrittenRule {
  const rule = rulesOf(text)?.[0];
  if (!rule) throw new Error(`expected a rule in ${text}`);
  return rule;
}
const toggle = (text: string, capability: string): string => toggled(text, ruleIn(text), capability);
const GUARDED = withApproval(POLICY, ruleIn(POLICY), LEADS);

it('adds and removes an approval, and nothing else', () => {
  expect(approvalOf(ruleIn(GUARDED))).toEqual(LEADS);
  expect(withoutApproval(GUARDED, ruleIn(GUARDED))).toBe(POLICY);
});

it('proposes the writes, or all requests of a rule without writes', () => {
  expect(approvalOf(ruleIn(POLICY))).toMatchObject({ controlled: ['update'] });
  expect(approvalOf(ruleIn(toggle(POLICY, 'update')))).toMatchObject({ controlled: undefined });
});

it.each(['"] } } } path "*" {', '${', '${"}', 'a\\', '# a, b', '$&'])('keeps the group %s as text', (name) => {
  const text = withApproval(POLICY, ruleIn(POLICY), { ...LEADS, groups: [name] });
  expect(approvalOf(ruleIn(text))?.groups).toEqual([name]);
  expect(withoutApproval(text, ruleIn(text))).toBe(POLICY);
});

it('keeps the TTL and the comments within an approval', () => {
  const text = GUARDED.replace('factor', 'ttl = "1h"\nfactor').replace('["update"]', '["update" # audit\n]');
  const changed = withApproval(text, ruleIn(text), { ...LEADS, controlled: undefined });
  expect(ruleIn(changed).conditions).toEqual(['Approval: 2 of leads, TTL 1h']);
  for (const edited of [changed, toggle(text, 'patch'), withoutApproval(text, ruleIn(text))]) {
    expect(edited).toContain('# audit\n');
    expect(rulesOf(edited)).toHaveLength(2);
  }
});

it.each([
  [['delete', 'list'], '(only to update, delete)'],
  [['update'], '(for no capability yet)'],
  [['update', 'patch'], '(only to patch)'],
])('keeps writes under approval after toggling %j', (capabilities, scope) => {
  expect(ruleIn(capabilities.reduce(toggle, GUARDED)).conditions).toEqual([`Approval: 2 of leads ${scope}`]);
});

it('leaves several factors and group IDs to the text, but adds a write to each factor', () => {
  const factor = 'factor "f" { controlled_capabilities = ["write"], identity { group_names = ["g"] } }';
  const text = `path "a" { control_group { ${factor} ${factor} } capabilities = ["create", "update"] }`;
  expect(approvalOf(ruleIn(text))).toBeUndefined();
  expect(approvalOf(ruleIn(GUARDED.replace('group_names', 'group_ids')))).toBeUndefined();
  expect(toggle(text, 'patch').match(/"create", "update", "patch"/g)).toHaveLength(3);
});
