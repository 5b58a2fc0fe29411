import { isGrant } from '@coffer/core-authorizer';
import { CompiledAcl, parsePolicy } from '@coffer/core-policies/analysis';
import { numbers } from '@coffer/core-policies/plain-rules.fixture';
import { RandomPolicies } from '@coffer/core-policies/random-policies.fixture';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { testSeed } from '@coffer/testing';
import { explain } from './explain.ts';
import type { Asked } from './explain.ts';
import { smallestGrant } from './smallest-grant.ts';

const REQUESTS = Number(process.env.COFFER_POLICY_REQUESTS ?? 300);
const WRITES: readonly Asked['operation'][] = ['create', 'update', 'patch', 'delete'];
const OPERATIONS = [...WRITES, 'read', 'list'] as const;
const NOWHERE = { route: () => undefined, foldsNames: () => false };
const NOW_MS = Date.UTC(2027, 0);
const ADDRESSES = ['10.1.2.3', '192.0.2.1', '198.51.100.1'];
const ASKED: Asked = {
  namespace: ROOT_NAMESPACE,
  path: 'a/b',
  operation: 'update',
  data: {},
  wrapTtlSeconds: undefined,
  address: '10.1.2.3',
};

function aclOf(text: string, nowMs = NOW_MS): CompiledAcl {
  const policy = { ...parsePolicy('p', text), namespaceId: 'root', namespacePath: '' };
  return new CompiledAcl([policy], { nowMs: () => nowMs } as never, NOWHERE);
}

function propose(text: string, asked: Asked): string | undefined {
  const acl = aclOf(text).at(asked.address);
  const why = explain(acl, asked, acl.decide(asked), NOW_MS);
  const grant = smallestGrant(acl, asked, [asked.operation], why, NOWHERE, ROOT_NAMESPACE);
  return 'policy' in grant ? grant.policy : undefined;
}

/** What an ordinary request has to pass. Undefined if it is denied. */
function demands(acl: CompiledAcl, asked: Asked & { anyInput?: boolean }): readonly string[] | undefined {
  const decision = acl.at(asked.address).decide(asked);
  if (decision.effect !== 'conditional') return isGrant(decision) ? [] : undefined;
  return [
    ...decision.mfaMethods.map(({ name }) => `MFA ${name}`),
    ...(decision.controlGroup?.factors.flatMap(({ groupNames }) => groupNames) ?? []),
  ];
}

it('proposes no rule that serves a request more easily than its peers were, for random policies', () => {
  const random = new RandomPolicies(numbers(testSeed(20_270_102)));
  const input = (): Partial<Asked> => {
    const { parameters, wrap } = random.request();
    return { data: parameters, wrapTtlSeconds: wrap };
  };
  const wrong: unknown[] = [];
  let conditional = 0;
  for (let count = 0; count < REQUESTS && wrong.length === 0; count++) {
    const text = Array.from({ length: random.pick([1, 2, 3]) }, () =>
      random.conditionalRule(random.pick(['a/*', 'a/+', 'a/b', '*'])),
    ).join('\n');
    const proposal = propose(text, { ...ASKED, ...input(), operation: random.pick(OPERATIONS) });
    if (proposal === undefined) continue;
    if (/control_group|mfa_methods/.test(proposal)) conditional++;
    const before = aclOf(text);
    const after = aclOf(`${text}\n${proposal}`);
    const laterBefore = aclOf(text, Date.UTC(2101, 0));
    const laterAfter = aclOf(`${text}\n${proposal}`, Date.UTC(2101, 0));
    const has = (acl: CompiledAcl, operation: Asked['operation']): boolean =>
      ADDRESSES.some((address) => demands(acl, { ...ASKED, operation, address, anyInput: true }));
    for (const operation of OPERATIONS) {
      const peers = has(before, operation)
        ? [operation]
        : WRITES.filter((one) => WRITES.includes(operation) && has(before, one));
      const outlasts = has(laterAfter, operation) && !has(laterBefore, operation);
      if (outlasts && peers.some((peer) => !has(laterBefore, peer)))
        wrong.push({ text, proposal, operation, outlasts });
      for (const address of ADDRESSES) {
        const request = { ...ASKED, ...input(), address, operation };
        const is = demands(after, request);
        // Parameter constraints do not apply to a delete.
        const was = peers.map((peer) =>
          demands(before, { ...request, operation: peer, anyInput: operation === 'delete' && peer !== 'delete' }),
        );
        if (is && !was.every((all) => all?.every((one) => is.includes(one)))) wrong.push({ text, proposal, request });
      }
    }
  }
  expect(wrong).toEqual([]);
  expect(conditional).toBeGreaterThan(REQUESTS / 15);
}, 3_600_000);

const HELD = `path "kv/data/prod/*" { capabilities = ["create", "patch", "read"] control_group {
  factor "f" { controlled_capabilities = ["create", "patch"] identity { group_names = ["leads"] } } } }\n`;

it.each(['', 'path "kv/data/prod/a*" { capabilities = ["read"] }\n'])(
  'keeps the approval of other writes %s',
  (hiding) => {
    const asked = { ...ASKED, path: 'kv/data/prod/a' };
    const after = aclOf(HELD + hiding + (propose(HELD + hiding, asked) ?? ''));
    expect(demands(after, asked)).toEqual(['leads']);
    expect(demands(after, { ...asked, operation: 'read' })).toEqual([]);
  },
);
