import { droppedConditions, newLines, rulesOf, toggled, withRule, withoutRule } from './rules.ts';

const POLICY = `# path "old" { capabilities = ["deny"] }
path "secret/data/+/shop/*" {
  capabilities = ["read", "update"]
}
path "sys/health" { capabilities = [] }`;

it('finds the rules of a policy, and none in comments', () => {
  expect(rulesOf(POLICY)?.map(({ path, capabilities }) => [path, capabilities.join()])).toEqual([
    ['secret/data/+/shop/*', 'read,update'],
    ['sys/health', ''],
  ]);
});

it('changes one capability and nothing else', () => {
  const [first, second] = rulesOf(POLICY) ?? [];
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
  expect(rulesOf(first + second)?.map((rule) => withoutRule(first + second, rule))).toEqual([
    second,
    `${first}# Kept.\n`,
  ]);
});

it('finds the conditions of a rule, also before its capabilities', () => {
  const text = `path "a" {
    control_group { factor "f" { identity { group_names = ["a", "b"] } controlled_capabilities = ["read"] } }
    # mfa_methods = ["old"]
    comment = "expiration"
    "denied_parameters" = { expiration = [] }
    capabilities = ["read", "list"]
  }
  path "b" { capabilities = ["read"] }`;
  expect(rulesOf(text)).toMatchObject([
    {
      path: 'a',
      capabilities: ['read', 'list'],
      conditions: ['Approval: 1 of a or b (only to read)', 'Denied parameters: expiration'],
    },
    { path: 'b', conditions: [] },
  ]);
});

it.each([
  ['mfa_methods = "phone"', ['MFA: phone']],
  ['mfa_methods = [], min_wrapping_ttl = "0s", allowed_parameters = {}', []],
  ['min_wrapping_ttl = "1m", max_wrapping_ttl = 90', ['Minimum wrapping TTL: 1m', 'Maximum wrapping TTL: 90']],
  ['allowed_parameters { ttl = ["1h", ""], "*" = [] }', ['Allowed parameters: ttl (1h, ""), *']],
  [
    'control_group = { ttl = "4h", factor = { f = { identity = { group_ids = "g", approvals = 2 } } } }',
    ['Approval: 2 of g, TTL 4h'],
  ],
  ['future = true', ['future: true']],
])('describes %s', (body, conditions) => {
  expect(rulesOf(`path "a" { ${body} }`)).toMatchObject([{ conditions }]);
});

it.each([
  'path "a" { policy = "read" }',
  'path "/a" { policy = "read", capabilities = "list" }',
  'path { "a" { capabilities = ["read", "list"] } }',
  '{"path": [{"a": [{"capabilities": ["read", "list"]}]}]}',
  'path "a" {\n comment = <<E\n} path "b" {\nE\n capabilities = ["read", "list"] }',
])('finds the rule in %j', (text) => {
  expect(rulesOf(text)).toMatchObject([{ path: 'a', capabilities: ['read', 'list'] }]);
});

it.each([
  '\uFEFFpath "a" { capabilities = ["scan"], mfa_methods = ["m"] }',
  '{"path": {"a": {\r\n"capabilities": ["scan"], "mfa_methods": ["m"]}}}',
])('keeps the rest of %j when a capability changes', (text) => {
  expect(rulesOf(text)?.map((rule) => toggled(text, rule, 'read'))).toEqual([text.replace('"scan"', '"scan", "read"')]);
});

it('tells a syntax error from a policy without rules', () => {
  expect([rulesOf('path "a" {'), rulesOf('')]).toEqual([undefined, []]);
});

it('names the conditions and denials that an edit drops', () => {
  const before = rulesOf('path "a" { mfa_methods = ["m"] } path "b" { policy = "deny" }') ?? [];
  expect(droppedConditions(before, rulesOf(withRule('', 'a')) ?? [])).toEqual(['a had MFA: m', 'b had deny']);
  expect(droppedConditions(before, before.toReversed())).toEqual([]);
});
