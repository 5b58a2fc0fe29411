import { parsePolicy, parseStoredPolicy } from './parse-policy.ts';

const messageOf = (text: string): string => {
  try {
    parsePolicy('p', text);
  } catch (error) {
    return error instanceof Error ? `${error.name}: ${error.message}` : 'no error';
  }
  return 'accepted';
};

const HCL = `
# comment
path "/secret/app" {
  capabilities = ["read", "list"]
  allowed_parameters = { "Key" = ["a*", 5], "*" = [] }
  denied_parameters = { "bad" = [] }
  required_parameters = ["Owner"]
  min_wrapping_ttl = "90s"
  max_wrapping_ttl = 3600
}
`;

describe('parsePolicy', () => {
  it('reads HCL and the same in JSON', () => {
    const json = JSON.stringify({
      path: {
        '/secret/app': {
          capabilities: ['read', 'list'],
          allowed_parameters: { Key: ['a*', 5], '*': [] },
          denied_parameters: { bad: [] },
          required_parameters: ['Owner'],
          min_wrapping_ttl: '90s',
          max_wrapping_ttl: 3600,
        },
      },
    });
    for (const [text, line] of [
      [HCL, 3],
      [json, 1],
    ] as const)
      expect(parsePolicy('p', text)).toEqual({
        name: 'p',
        rules: [
          {
            path: 'secret/app',
            capabilities: new Set(['read', 'list']),
            allowedParameters: new Map<string, unknown[]>([
              ['key', ['a*', 5]],
              ['*', []],
            ]),
            deniedParameters: new Map([['bad', []]]),
            requiredParameters: ['owner'],
            minWrappingTtlSeconds: 90,
            maxWrappingTtlSeconds: 3600,
            line,
          },
        ],
      });
  });

  it('reads the older form, and lets deny stand alone', () => {
    const capabilities = (text: string): readonly string[] =>
      [...(parsePolicy('p', text).rules[0]?.capabilities ?? [])].sort();
    expect(capabilities('path "a" { policy = "write" }')).toEqual(['create', 'delete', 'list', 'read', 'update']);
    expect(capabilities('path "a" { policy = "read" }')).toEqual(['list', 'read']);
    expect(capabilities('path "a" { policy = "sudo" }')).toContain('sudo');
    expect(capabilities('path "a" { policy = "deny" capabilities = ["read"] }')).toEqual(['deny']);
    expect(capabilities('path "a" { capabilities = ["read", "deny", "sudo"] }')).toEqual(['deny']);
    expect(capabilities('path "a" {}')).toEqual([]);
  });

  it('takes at most 50000 rules', () => {
    const rules = (count: number): string =>
      Array.from({ length: count }, (_, at) => `path "+/${String(at)}" { policy = "read" }`).join('\n');
    expect(parsePolicy('p', rules(50_000)).rules).toHaveLength(50_000);
    expect(() => parsePolicy('p', rules(50_001))).toThrow('at most 50000 rules');
  });

  it('keeps mfa_methods, and recover with a warning', () => {
    const [guarded, open, recovering] = parsePolicy(
      'p',
      `path "a" { capabilities = ["read"] mfa_methods = ["totp"] }
       path "b" { capabilities = ["read"] mfa_methods = [] }
       path "c" { capabilities = ["read", "recover"] }`,
    ).rules;
    expect(guarded).toEqual({ path: 'a', capabilities: new Set(['read']), mfaMethods: ['totp'], line: 1 });
    expect(open).toEqual({ path: 'b', capabilities: new Set(['read']), line: 2 });
    expect(recovering).toMatchObject({
      capabilities: new Set(['read', 'recover']),
      warnings: [expect.stringContaining('grants nothing')],
    });
  });

  const approved = (group: string, identity: string): string =>
    `capabilities = ["read"] control_group = { ${group} factor "f" { identity { group_names = ["g"] ${identity} } } }`;

  it.each([
    ['capabilities = ["deny", "unknown"]', { capabilities: new Set(['deny']) }],
    ['policy = "" capabilities = ["read"]', { capabilities: new Set(['read']) }],
    ['min_wrapping_ttl = 10 max_wrapping_ttl = 0', { minWrappingTtlSeconds: 10, maxWrappingTtlSeconds: 0 }],
    ['policy = "deny" min_wrapping_ttl = 10 max_wrapping_ttl = 5', { capabilities: new Set(['deny']) }],
    [
      'denied_parameters { a = [] } denied_parameters { b = [1] }',
      { deniedParameters: new Map(Object.entries({ a: [], b: [1] })) },
    ],
    [approved('ttl = 0', 'approvals = "2"'), { controlGroup: { factors: [{ approvals: 2 }] } }],
    [approved('', 'self_authorization = true'), { warnings: [expect.stringContaining('self_authorization')] }],
  ])('accepts %s, as Vault does', (body, rule) => {
    expect(parsePolicy('p', `path "a" { ${body} }`).rules).toMatchObject([rule]);
  });

  it('reads several blocks, of one path too, in JSON as a list', () => {
    expect(parsePolicy('p', 'path "a" { policy = "read" }\npath "a" { policy = "deny" }').rules).toHaveLength(2);
    expect(
      parsePolicy('p', '{"path":[{"a":{"policy":"read"}},{"b":{"policy":"read"}}]}').rules.map((rule) => rule.path),
    ).toEqual(['a', 'b']);
    expect(parsePolicy('p', '{"path":{"a":[{"policy":"read"},{"policy":"deny"}],"a":{}}}').rules).toHaveLength(3);
    expect(parsePolicy('p', '').rules).toEqual([]);
  });

  it.each([
    ['path "a" { capabilities = ["fly"] }', 'policy:1:27: path "a": invalid capability "fly"'],
    ['path "a" { policy = "admin" }', 'path "a": invalid policy: expected deny, read, write or sudo'],
    ['path "a" { policy = "constructor" }', 'invalid policy'],
    ['path "a" { capability = ["read"] }', 'policy:1:12: path "a": invalid key "capability"'],
    // Restrictions that nothing enforces: to take them would grant more than was meant.
    ...['pagination_limit', 'response_keys_filter_path'].map((key): [string, string] => [
      `path "a" { ${key} = 5 }`,
      `policy:1:12: path "a": "${key}" is not supported: remove it`,
    ]),
    ['path "a" { mfa_methods = 5 }', 'mfa_methods: expected strings'],
    ['paths "a" {}', 'policy:1:1: invalid key "paths": expected path'],
    ['path "a/+*" {}', "invalid use of wildcards ('+*' is forbidden)"],
    ['path "a/{{identity.entity.id" {}', 'unbalanced templating characters'],
    ['path "a/}}{{" {}', 'unbalanced templating characters'],
    ['path "a" { capabilities = [5] }', 'capabilities: expected strings'],
    [
      'path "a" { min_wrapping_ttl = "1h" max_wrapping_ttl = "1m" }',
      'max_wrapping_ttl cannot be less than min_wrapping_ttl',
    ],
    ['path "a" { min_wrapping_ttl = "soon" }', 'min_wrapping_ttl: expected a duration'],
    ['path "a" { max_wrapping_ttl = "-1s" }', 'max_wrapping_ttl: expected a duration'],
    ['path "a" { expiration = "tomorrow" }', 'expiration: expected a time in RFC 3339'],
    [
      'path "a" { allowed_client_cidrs = ["10.0.0.0/8",\n "10.0.0/8"] }',
      'policy:1:35: allowed_client_cidrs: expected IP addresses or CIDR blocks like "10.0.0.0/8", found "10.0.0/8"',
    ],
    ['path "a" { allowed_client_cidrs = [] }', 'expected IP addresses or CIDR blocks like "10.0.0.0/8", found none'],
    ['path "a" { policy = "deny" allowed_client_cidrs = ["::1"] }', 'a deny rule applies to all clients'],
    ['path "a" { allowed_parameters = { x = 1 } }', 'parameter "x": expected a list of values'],
    // What would be read in part.
    [
      'path "a" { capabilities = ["deny"]\n capabilities = ["read"] }',
      'policy:2:2: "capabilities" is already set in line 1',
    ],
    ['{"path":{"a":{"policy":"deny",\n"policy":"read"}}}', 'policy:2:1: "policy" is already set'],
    ['path "a" { denied_parameters = { x = [], X = [1] } }', 'policy:1:42: "X" is already set'],
    ['path "a" { denied_parameters = [{ x = [] }, { x = [1] }] }', '"x" is already set'],
    ['path "a" { denied_parameters = { x = [{ y = 1, y = 2 }] } }', '"y" is already set'],
    ['path "a" { denied_parameters "x" { y = [] } }', '"denied_parameters": expected no labels after it'],
    ['path "a" "b" { policy = "deny" }', 'policy:1:1: path "a": expected one path and its rules, found several paths'],
    ['path { "a" "b" { policy = "deny" } }', 'policy:1:8: path "a": expected one path'],
    ['{"path":{"a":[{"policy":"read"}, 5]}}', 'policy:1:34: expected a map of rules'],
    ['{"path":{"a":[]}}', 'expected a map of rules'],
    ['name { path "a" { policy = "deny" } }', 'invalid key "name"'],
    // A deny that would never deny.
    ['path "a/{{identity.entity.nope}}" { policy = "deny" }', 'unknown template parameter "{{identity.entity.nope}}"'],
    [
      'path "a/{{identity.groups.names.x.policies}}" {}',
      'unknown template parameter "{{identity.groups.names.x.policies}}"',
    ],
    ['path = "a"', 'expected a block'],
    ['path "a" {', 'policy:1:11: expected } for the { on line 1, found the end'],
    ['{"path": {"a": 5}}', 'expected a map of rules'],
    ['{"path": {"a": {}}', 'policy:1:19'],
    ['not a policy', 'policy:1:13'],
  ])('says what is wrong with %s', (text, message) => {
    const found = messageOf(text);
    expect(found).toContain('RequestError: failed to parse policy: policy:');
    expect(found).toContain(message);
  });
});

describe('parseStoredPolicy', () => {
  const rules = (text: string) =>
    parseStoredPolicy('p', text).rules.map(({ path, reach, capabilities }) => [path, reach, ...capabilities]);

  it('denies what is refused today, and keeps the rest', () => {
    const other = 'path "b" { capabilities = ["read"] }';
    expect(rules(`path "/a" { policy = "read" policy = "write" }\n${other}`)).toEqual([
      ['a', undefined, 'deny'],
      ['b', undefined, 'read'],
    ]);
    expect(rules(`path "a" "c" { policy = "read" }\n${other}`)).toEqual([
      ['a', undefined, 'deny'],
      ['c', undefined, 'deny'],
      ['b', undefined, 'read'],
    ]);
  });

  it('denies everything where nobody can tell what is meant', () => {
    expect(rules('path "a" { policy = "read" }\nname { path "b" {} }')).toEqual([['*', '*', 'deny']]);
  });
});
