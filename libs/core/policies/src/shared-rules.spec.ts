import type { Route } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from './compiled-acl.ts';
import type { AppliedPolicy, NameRouter } from './compiled-acl.ts';
import { RandomPolicies, written } from './random-policies.fixture.ts';
import { parsePolicy } from './parse-policy.ts';
import { numbers } from './plain-rules.fixture.ts';
import type { PathRule } from './rule.ts';

const OPERATIONS = ['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

/** Below `a/`, the second segment ignores case. */
const ROUTER: NameRouter = {
  foldsNames: (_, path) => path.startsWith('a/'),
  route: (_, path) =>
    path.startsWith('a/')
      ? ({
          mount: { prefix: 'a/' },
          folded: { single: [0], restFrom: Infinity },
          spelledPath: path.replace(/^a\/[^/]*/, (start) => start.toLowerCase()),
        } as unknown as Route)
      : undefined,
};

it('an ACL on a shared base decides as one ACL of all rules, for random policies and requests', () => {
  const random = new RandomPolicies(numbers(20_261_227));
  const counts = { allowed: 0, denied: 0 };
  for (let round = 0; round < 300; round++) {
    let nowMs = 1_800_000_000_000;
    const clock = { nowMs: () => nowMs } as never;
    const policies = ['p0', 'p1', 'p2'].map((name): AppliedPolicy => {
      const lines = Array.from({ length: 6 }, () => ({
        ...random.rule(),
        path: random.path(['a', 'b', 'B', '+'], ['', '/', '/*']),
      }));
      const rules = parsePolicy(name, lines.map(written).join('\n')).rules.map((rule) =>
        random.pick([rule, rule, rule, { ...rule, expiresMs: nowMs + random.pick([5, 12]) }]),
      );
      return { name, namespaceId: 'root', namespacePath: '', rules };
    });
    const shared = new Set<PathRule>(policies.flatMap(({ rules }) => rules.filter(() => random.pick([true, false]))));
    const part = (isShared: boolean): readonly AppliedPolicy[] =>
      policies.map((policy) => ({ ...policy, rules: policy.rules.filter((rule) => shared.has(rule) === isShared) }));
    const whole = new CompiledAcl(policies, clock, ROUTER);
    const layered = new CompiledAcl(part(false), clock, ROUTER, undefined, new CompiledAcl(part(true), clock, ROUTER));
    expect(layered.policies).toEqual(policies);
    for (let request = 0; request < 20; request++, nowMs++) {
      const path = random.path(['a', 'b', 'B', 'c'], ['', '', '/']);
      const [operation, address] = [random.pick(OPERATIONS), random.pick(['10.1.2.3', '192.0.2.1'])];
      const { parameters, wrap } = random.request();
      const [expected, actual] = [whole, layered].map((all) => {
        const acl = all.at(address);
        // Of two faults either may be named.
        const decision = {
          ...acl.decide({ namespace: ROOT_NAMESPACE, path, operation, data: parameters, wrapTtlSeconds: wrap }),
          reason: '',
        };
        const { exactPaths, globPaths } = acl.describe();
        return {
          decision,
          capabilities: acl.capabilities(ROOT_NAMESPACE, path),
          touches: acl.touches(ROOT_NAMESPACE, path),
          paths: [exactPaths, globPaths].map((paths) => Object.keys(paths).sort()),
          validUntilMs: acl.validUntilMs,
        };
      });
      expect(actual).toEqual(expected);
      counts[expected?.decision.effect === 'permit' ? 'allowed' : 'denied']++;
    }
  }
  expect(Math.min(counts.allowed, counts.denied)).toBeGreaterThan(200);
});
