import { newLines, rulesOf, toggled, withRule, withoutRule } from './rules.ts';

const POLICY = `# path "old" { capabilities = ["deny"] }
path "secret/data/+/shop/*" {
  capabilities = ["read", "update"]
}
path "sys/health" { capabilities = [] }`;

it('finds the rules of a policy, and none in comments', () => {
  expect(rulesOf(POLICY).map(({ path, line, capabilities }) => [path, line, capabilities.join()])).toEqual([
    ['secret/data/+/shop/*', 2, 'read,update'],
    ['sys/health', 5, ''],
  ]);
});

it('changes one capability and nothing else', () => {
  const [first, second] = rulesOf(POLICY);
  if (!first || !second) throw new Error('expected two rules');
  expect(toggled(POLICY, first, 'read')).toBe(POLICY.replace('["read", "update"]', '["update"]'));
  expect(toggled(POLICY, second, 'list')).toBe(POLICY.replace('[] }', '["list"] }'));
});

it('finds new lines', () => {
  expect([...newLines('a\nb\nc', 'a\nx\nc\nd')]).toEqual([1, 3]);
  expect([...newLines('a', 'a')]).toEqual([]);
  expect([...newLines('a\nb', 'b')]).toEqual([]);
});

it('adds a rule whose path stays one string', () => {
  expect(withRule('', 'a" {')).toBe('path "a\\" {" {\n  capabilities = ["read"]\n}\n');
});

it('removes a rule with its nested blocks, and nothing else', () => {
  const first =
    'path "a/{{identity.entity.id}}" {\n capabilities = ["read"] # }\n allowed_parameters = { path = ["}"] }\n}\n';
  const second = '# Kept.\npath "b/*" { capabilities = ["deny"] }\n';
  expect(rulesOf(first + second).map((rule) => withoutRule(first + second, rule))).toEqual([
    second,
    `${first}# Kept.\n`,
  ]);
});

it('finds the conditions of a rule, also before its capabilities', () => {
  const text = `path "a" {
    control_group { factor "f" { controlled_capabilities = ["read"] } }
    # mfa_methods = ["old"]
    comment = "expiration"
    "denied_parameters" = { expiration = [] }
    capabilities = ["read", "list"]
  }
  path "b" { capabilities = ["read"] }`;
  expect(rulesOf(text)).toMatchObject([
    { path: 'a', capabilities: ['read', 'list'], conditions: ['approval', 'denied parameters'] },
    { path: 'b', conditions: [] },
  ]);
});
