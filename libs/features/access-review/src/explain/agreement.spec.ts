import { CompiledAcl, parsePolicy } from '@coffer/core-policies/analysis';
import { expected, numbers } from '@coffer/core-policies/plain-rules.fixture';
import type { Plain } from '@coffer/core-policies/plain-rules.fixture';
import { RandomPolicies, written } from '@coffer/core-policies/random-policies.fixture';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { testSeed } from '@coffer/testing';
import { explain } from './explain.ts';
import type { Asked } from './explain.ts';
import { smallestGrant } from './smallest-grant.ts';

/** The long form: `COFFER_POLICY_REQUESTS=1000000 npm run test:unit -- agreement.spec`. */
const REQUESTS = Number(process.env.COFFER_POLICY_REQUESTS ?? 3000);
/** Of refused requests, those for which a policy is proposed and tried: that takes the longest. */
const PROPOSED_ONE_IN = REQUESTS > 100_000 ? 10 : 1;
const SEED = Number(process.env.COFFER_POLICY_SEED ?? testSeed(20_261_223));

/** An hour, as long as a million take on a busy machine. */
const TIMEOUT_MS = 3_600_000;

const OPERATIONS = ['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;
const ADDRESS = '10.1.2.3';
const NOWHERE = { route: () => undefined, foldsNames: () => false };
const clock = { nowMs: () => 1_800_000_000_000 };

function aclOf(policies: readonly (readonly Plain[])[]): CompiledAcl {
  const applied = policies.map((rules, index) => {
    const name = `p${String(index)}`;
    return {
      name,
      namespaceId: 'root',
      namespacePath: '',
      rules: parsePolicy(name, rules.map(written).join('\n')).rules,
    };
  });
  return new CompiledAcl(applied, clock as never, NOWHERE).at(ADDRESS);
}

/** A policy that was proposed, for the plain evaluator. */
const plainOf = (text: string): readonly Plain[] =>
  parsePolicy('grant', text).rules.map((rule) => {
    const map = (own: ReadonlyMap<string, readonly unknown[]>): Record<string, readonly string[]> =>
      Object.fromEntries([...own].map(([name, values]) => [name, values as readonly string[]]));
    return {
      path: rule.path,
      capabilities: [...rule.capabilities],
      ...(rule.allowedParameters ? { allowed: map(rule.allowedParameters) } : {}),
      ...(rule.deniedParameters ? { denied: map(rule.deniedParameters) } : {}),
      ...(rule.requiredParameters ? { required: rule.requiredParameters } : {}),
      ...(rule.minWrappingTtlSeconds === undefined ? {} : { minWrap: rule.minWrappingTtlSeconds }),
      ...(rule.maxWrappingTtlSeconds === undefined ? {} : { maxWrap: rule.maxWrappingTtlSeconds }),
      ...(rule.clientCidrs && !rule.clientCidrs.includes(ADDRESS) ? { elsewhere: true } : {}),
    };
  });

it(
  'decides, explains and proposes as the documented rules say, for random policies and requests',
  () => {
    const random = new RandomPolicies(numbers(SEED));
    const wrong: unknown[] = [];
    const counts = { judged: 0, granted: 0, proposed: 0 };
    while (counts.judged < REQUESTS && wrong.length < 3) {
      const policies = Array.from({ length: random.pick([1, 2, 3]) }, () =>
        Array.from({ length: random.pick([1, 2, 3, 4]) }, () => random.rule()).filter(
          ({ path }) => !/\+a?\*/.test(path),
        ),
      );
      const rules = policies.flat();
      const acl = aclOf(policies);
      for (let round = 0; round < 20; round++) {
        const path = random.path(['a', 'b', 'ab', 'c', 'a.b'], ['', '', '/']);
        const operation: (typeof OPERATIONS)[number] = random.pick(OPERATIONS);
        const sent = random.request();
        const asked: Asked = {
          namespace: ROOT_NAMESPACE,
          path,
          operation,
          data: sent.parameters,
          wrapTtlSeconds: sent.wrap,
          address: ADDRESS,
        };
        const want = expected(rules, operation, path, sent);
        const decision = acl.decide({
          namespace: ROOT_NAMESPACE,
          path,
          operation,
          data: sent.parameters,
          wrapTtlSeconds: sent.wrap,
        });
        const allowed = decision.effect === 'permit';
        const why = explain(acl, asked, decision, clock.nowMs());
        counts.judged++;
        if (want) counts.granted++;
        const told = { rules: rules.map(written), path, operation, sent, want };
        if (allowed !== want || why.allowed !== want) wrong.push({ ...told, allowed, why });
        if (want || counts.judged % PROPOSED_ONE_IN !== 0) continue;
        const grant = smallestGrant(acl, asked, [operation], why, NOWHERE, ROOT_NAMESPACE);
        if (!('policy' in grant)) continue;
        counts.proposed++;
        const after = [...rules, ...plainOf(grant.policy)];
        const bare = path.replace(/\/$/, '');
        const lost = [bare, `${bare}/`].flatMap((place) =>
          OPERATIONS.filter((other) => expected(rules, other, place) && !expected(after, other, place)),
        );
        if (!expected(after, operation, path, sent) || lost.length > 0) wrong.push({ ...told, grant, lost });
      }
    }
    expect(wrong).toEqual([]);
    // Worlds in which all is refused, or nothing is proposed, would show nothing.
    expect(counts.granted).toBeGreaterThan(REQUESTS / 50);
    expect(counts.proposed).toBeGreaterThan(REQUESTS / PROPOSED_ONE_IN / 2);
  },
  TIMEOUT_MS,
);
