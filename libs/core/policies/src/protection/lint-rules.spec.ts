import type { LiveMount } from '@coffer/core-api';
import { parsePolicy } from '../parse-policy.ts';
import type { PathRule } from '../rule.ts';
import { lintRules } from './lint-rules.ts';

const paths = ['config', 'data/:path*', 'metadata/:path*', ':path*'].map((pattern) => ({
  pattern,
  hidden: pattern === ':path*',
}));
const STORE = { prefix: 'secret/', type: { paths } } as unknown as LiveMount;
const mountOf = (path: string): LiveMount | undefined => (path.startsWith('secret/') ? STORE : undefined);

const lint = async (text: string): Promise<readonly string[]> =>
  (await lintRules(parsePolicy('p', text).rules, mountOf)).map(({ line, text: found }) => `${String(line)}: ${found}`);

describe('lint of a policy', () => {
  it('finds nothing in what does what it says', async () => {
    const good = `path "secret/*" { capabilities = ["list"] }
      path "secret/data/app/*" { capabilities = ["read"] }
      path "secret/data/app/own" { capabilities = ["read", "update"] }
      path "secret/{{identity.entity.name}}/a" { capabilities = ["read"] }
      path "secret/+/b" { capabilities = ["read"] }
      path "other/app" { capabilities = ["read"] }`;
    expect(await lint(good)).toEqual([]);
  });

  it.each([
    ['path "secret/app" { policy = "read" }', 'begin with "secret/config", "secret/data", "secret/metadata"'],
    ['path "secret/app/*" { policy = "read" }', 'the rule matches nothing'],
    ['path "v1/secret/data/a" { policy = "read" }', 'rule paths must not start with "v1/"'],
    ['path "secret/data/*/a" { policy = "read" }', 'use "+" to match one segment'],
    ['path "a" {}', 'removes what broader rules grant'],
    [
      'path "a" { policy = "read" }\npath "a" { policy = "deny" }',
      '1: path "a": no effect: line 2 denies the same path',
    ],
    ['path "a" { policy = "write" }\npath "a" { policy = "read" }', '2: path "a": no effect: it duplicates line 1'],
    [
      'path "a/*" { policy = "read" }\npath "a/b" { policy = "read" }',
      'no effect on its own: line 1 grants the same on "a/*"',
    ],
  ])('finds what is wrong with %s', async (text, expected) => {
    const found = await lint(text);
    expect(found).toHaveLength(1);
    expect(found[0]).toContain(expected);
  });

  it('takes no rule for one without effect that differs by a restriction, or stands between others', async () => {
    const restricted = 'path "a" { policy = "read" min_wrapping_ttl = "5s" }\npath "a" { policy = "read" }';
    expect(await lint(restricted)).toEqual([]);
    const between = ['a/* read', 'a/b/* deny', 'a/b/c read'].map((rule) => rule.split(' '));
    expect(
      await lint(between.map(([path, word]) => `path "${String(path)}" { policy = "${String(word)}" }`).join('\n')),
    ).toEqual([]);
  });

  it('reads the restrictions of each rule once or twice, however many are for one path', async () => {
    let read = 0;
    class Counted extends Map<string, readonly unknown[]> {
      override [Symbol.iterator](): MapIterator<[string, readonly unknown[]]> {
        read++;
        return super[Symbol.iterator]();
      }
    }
    const rules = Array.from({ length: 100 }, (_, line): PathRule => ({
      path: 'a',
      capabilities: new Set(['read']),
      allowedParameters: new Counted([[`k${String(line)}`, []]]),
      line,
    }));
    expect(await lintRules(rules, () => undefined)).toEqual([]);
    expect(read).toBeLessThanOrEqual(200);
  });
});
