import { isGrant } from '@coffer/core-authorizer';
import { PolicySet, load, newPolicy, writeRule } from '@coffer/core-policies/analysis';
import type { LoadedPolicy } from '@coffer/core-policies/analysis';
import { numbers } from '@coffer/core-policies/plain-rules.fixture';
import { RandomPolicies, written } from '@coffer/core-policies/random-policies.fixture';
import type { UsageGroup } from '@coffer/feature-usage';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { narrowRules } from './narrow-rules.ts';
import { replay } from './replay.ts';
import { RuleUses } from './rule-use.ts';

/** The long form: `COFFER_POLICY_REQUESTS=1000000 npm run test:unit -- narrow-rules.spec`. */
const ROUNDS = Number(process.env.COFFER_POLICY_REQUESTS ?? 30_000) / 100;
const OPERATIONS = ['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;
const namespace = ROOT_NAMESPACE;
const router = { route: () => undefined, foldsNames: () => false };
const identity = {
  versionOf: () => 1,
  entityOf: () => ({ id: 'e', name: 'a', aliases: [], groups: [], metadata: {} }),
};
const deps = { router, identity, clock: { nowMs: () => 1_800_000_000_000 } };

const policy = (name: string, text: string) => load({ ...newPolicy('root', name), text });
const rule = (path: string, ...all: string[]) =>
  `path "${path}" {\n  capabilities = [${all.map((one) => `"${one}"`).join(', ')}]\n}\n`;
const aclOf = async (policies: LoadedPolicy[], entityId = 'e') =>
  (await new PolicySet(namespace, policies, deps as never).aclFor({ entityId })).at('10.1.2.3');
const group = (path: string, operation: UsageGroup['operation']): UsageGroup => ({
  namespace,
  path,
  operation,
  count: 1,
  lastMs: 1,
  parameters: [],
});

async function propose(
  own: LoadedPolicy,
  others: LoadedPolicy[],
  traffic: UsageGroup[],
  exactPaths: boolean,
  held = 0,
) {
  const uses = new RuleUses(own, router);
  const acl = await aclOf([uses.policy, ...others.slice(0, held)]);
  for (const request of traffic) uses.add(acl, request);
  const narrowing = {
    others: others.flatMap(({ parsed }) => parsed.rules),
    exactPaths,
    keepsTemplates: false,
    bindsCreatedTokens: false,
  };
  return (await narrowRules(uses.uses, narrowing)).flatMap(({ rules }) => rules.map(writeRule)).join('');
}

it.each([
  ['removes what is unused', rule('z', 'read'), false, rule('a/*', 'read')],
  ['keeps a rule that hides a wider one', rule('*', 'delete'), false, rule('a/*', 'read') + rule('b')],
  ['replaces a wildcard', rule('z', 'read'), true, rule('a/x/y', 'read')],
  ['does not override the deny of another policy', rule('a/x/*', 'deny'), true, rule('a/*', 'read')],
])('%s', async (_, other, exact, expected) => {
  const own = policy('own', rule('a/*', 'read', 'delete') + rule('b', 'read'));
  expect(await propose(own, [policy('other', other)], [group('a/x/y', 'read')], exact)).toBe(expected);
});

describe('a rule with an approval', () => {
  const approved = (capabilities: string, controlled = '') =>
    `path "a/*" {
      capabilities = ${JSON.stringify(capabilities.split(' '))}
      control_group { factor "f" {
        ${controlled && `controlled_capabilities = ${JSON.stringify(controlled.split(' '))}`}
        identity { group_names = ["g"] }
      } }
    }`;
  const canonical = (text: string) => policy('p', text).parsed.rules.map(writeRule).join('');
  const ALL = 'read update delete';

  it.each([
    ['keeps it on what remains', approved(ALL), '', 'read', approved('read')],
    ['controls only what remains', approved(ALL, 'update delete'), '', 'delete', approved('delete', 'delete')],
    ['loses it with the last controlled capability', approved(ALL, 'update delete'), '', 'read', rule('a/*', 'read')],
    ['is removed if unused', approved(ALL), '', undefined, ''],
    ['of another policy is no obstacle', rule('a/*', 'read', 'delete'), approved(ALL), 'read', rule('a/*', 'read')],
    ['is narrowed beside its like', approved(ALL, 'delete'), approved('delete', 'delete'), 'read', rule('a/*', 'read')],
    [
      'still holds what another grants',
      approved(ALL, 'delete'),
      rule('a/*', 'delete'),
      'read',
      approved('read delete', 'delete'),
    ],
  ] as const)('%s', async (_, own, other, operation, expected) => {
    const traffic = operation ? [group('a/x', operation)] : [];
    expect(await propose(policy('own', own), [policy('other', other)], traffic, false)).toBe(canonical(expected));
  });
});

it('never grants more, alone or with other policies, and denies no recorded request silently', async () => {
  const below = numbers(63);
  const random = new RandomPolicies(below);
  const randomRule = () => {
    const full = {
      ...random.rule(),
      path: random.path(['a', 'a', 'b', 'b', '+', '{{identity.entity.name}}'], ['', '', '/', 'a*', '/*', '/*']),
    };
    return written(below(4) === 0 ? full : { path: below(8) === 0 ? '*' : full.path, capabilities: full.capabilities });
  };
  const randomPolicy = (name: string) => policy(name, Array.from({ length: 1 + below(4) }, randomRule).join('\n'));
  const faults: unknown[] = [];
  let lost = 0;
  for (let round = 0; round < ROUNDS && faults.length === 0; round++) {
    const [own, one, two] = [randomPolicy('own'), randomPolicy('p1'), randomPolicy('p2')];
    const probes = Array.from({ length: 100 }, () =>
      group(random.path(['a', 'b', 'aa'], ['', '', '/']), random.pick(OPERATIONS)),
    );
    const [traffic, held] = [probes.slice(0, below(60)), below(3)];
    const text = await propose(own, [one, two], traffic, round % 2 === 0, held);
    const proposal = policy('own', text);
    for (const [index, others] of [[], [one], [one, two], [two]].entries()) {
      const entity = index === held ? 'e' : random.pick(['e', '']);
      const [before, after] = [await aclOf([own, ...others], entity), await aclOf([proposal, ...others], entity)];
      for (const probe of probes) {
        const { path, operation } = probe;
        const isRecorded = index === held && traffic.includes(probe);
        const { parameters: data, wrap } = isRecorded ? { parameters: {}, wrap: undefined } : random.request();
        const rightsOf = (acl: typeof before) => ({
          allowed: isGrant(acl.decide({ namespace, path, operation, data, wrapTtlSeconds: wrap })),
          sudo: isGrant(acl.decide({ namespace, path, operation, data, wrapTtlSeconds: wrap, sudo: true })),
          isFree: acl.decide({ namespace, path, operation, data, wrapTtlSeconds: wrap }).effect === 'permit',
          isHidden:
            operation === 'read' &&
            !path.endsWith('/') &&
            acl.decide({ namespace, path, operation, only: 'restrictions' }).effect !== 'permit',
        });
        const [had, has] = [rightsOf(before), rightsOf(after)];
        const gains =
          (has.isFree && !had.isFree) ||
          (has.allowed && (!had.allowed || (has.sudo && !had.sudo))) ||
          (had.isHidden && !has.isHidden);
        const loses = had.allowed && !has.allowed;
        lost += Number(loses);
        if (gains || (loses && isRecorded && replay(before, after, probe, router)?.decision !== 'deny'))
          faults.push({
            round,
            gains,
            path,
            operation,
            had,
            has,
            text,
            policies: [own, ...others].map(({ stored }) => stored.text),
          });
      }
    }
  }
  expect(faults.slice(0, 1)).toEqual([]);
  expect(lost).toBeGreaterThan(ROUNDS);
}, 3_600_000);
