/* The holders of policies, and the policies that depend on a group. */
import type { Consequence, Dependent, DependentsSearch } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { parseLoaded, recordKey, referencesIn } from '@coffer/core-policies/analysis';
import type { ParsedPolicy } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';

export type PolicyUseDeps = PartDeps<
  'policies' | 'identity' | 'router',
  'clients' | 'mfa' | 'mounts' | 'namespaces' | 'tokens'
>;

interface PolicyAssignment {
  /** The holder's API path in its namespace. */
  readonly path: string;
  readonly policies: readonly string[];
  /** What the same tokens have through their entity and groups. */
  readonly inherited?: () => Promise<readonly string[]>;
}

/** A deletion can be urgent, and waits for the search. */
const SEARCHED_MAX = 10_000;
const HOLDERS: Consequence = { type: 'policy-holder', effect: 'broken', text: 'takes the policy from its holders' };
const APPROVERS: Consequence = { type: 'policy', effect: 'broken', text: 'takes an approver group from policies' };

export async function* storedPolicies(
  deps: Pick<PolicyUseDeps, 'policies' | 'barrier'>,
  namespace: NamespaceRef,
): AsyncGenerator<ParsedPolicy> {
  for (const name of await deps.policies.list(namespace)) {
    await loopShare();
    const loaded = await deps.barrier.getParsed(recordKey(namespace.id, name), parseLoaded);
    if (loaded) yield { ...loaded.parsed, name };
  }
}

/** Auth roles and users, agents, groups and entities. A string says why there may be more. */
export async function* assignments(
  { mounts, clients, identity, tokens }: PolicyUseDeps,
  namespace: NamespaceRef,
): AsyncGenerator<PolicyAssignment | string> {
  // Listing the grants loads the namespace, which one without auth methods is spared.
  const stored = await Array.fromAsync(mounts().stored(namespace));
  const hasLogins = stored.some(({ entry }) => entry.table === 'auth' && entry.path !== 'token/');
  const { grants = [], unknown = [] } = hasLogins ? await clients().grants(namespace) : {};
  yield* unknown;
  const all = identity.simulated();
  const policiesOf = async (entityId: string): Promise<readonly string[]> =>
    (await all.resolve({ entityId, namespace, noIdentityPolicies: false })).policies;
  for (const { mount, grant } of grants) {
    const claim = grant.alias && {
      mountAccessor: mount.accessor,
      name: grant.alias.name,
      customMetadata: {},
    };
    const inherited = async (): Promise<readonly string[]> =>
      claim ? policiesOf((await all.login(namespace, claim)).entityId) : [];
    yield { path: `auth/${mount.path}${grant.path}`, policies: policyNames(grant.policies), inherited };
  }
  for await (const { name, policiesFor } of tokens().roleGrants(namespace))
    yield { path: `auth/token/roles/${name}`, policies: policiesFor([]) ?? [] };
  for (const { name, ceiling } of (await all.agents(namespace)).agents)
    yield { path: `identity/agent-registry/registration/display-name/${name}`, policies: ceiling };
  for await (const group of all.groups(namespace))
    yield {
      path: `identity/group/name/${group.name}`,
      policies: group.policies ?? [],
      inherited: () => policiesOf(all.member(namespace, [group])),
    };
  for await (const { id, name } of all.entities(namespace))
    yield {
      path: `identity/entity/name/${name}`,
      policies: (await all.sourcesOf(id)).policies,
      inherited: () => policiesOf(id),
    };
}

export async function* policyDependents(
  deps: PolicyUseDeps,
  { target, caller }: DependentsSearch,
): AsyncGenerator<Dependent | string> {
  const { namespace } = target;
  const mayRead = (path: string): boolean => permits(caller, { namespace, path, operation: 'read' });
  if (target.kind === 'group')
    for await (const { name, rules } of storedPolicies(deps, namespace))
      if (referencesIn(rules).some((one) => one.key !== 'mfa_methods' && [target.name, target.id].includes(one.name)))
        yield { consequence: APPROVERS, name, isVisible: mayRead(`sys/policies/acl/${name}`) };
  if (target.kind !== 'policy') return;
  let searched = 0;
  for await (const one of assignments(deps, namespace)) {
    await loopShare();
    if (++searched > SEARCHED_MAX) return yield `the search ends after ${String(SEARCHED_MAX)} possible holders`;
    if (typeof one === 'string') yield 'not all auth methods list their users and roles';
    else if (one.policies.includes(target.name))
      yield { consequence: HOLDERS, name: one.path, isVisible: mayRead(one.path) };
  }
}
