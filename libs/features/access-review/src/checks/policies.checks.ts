import type { ConditionType, Finding } from '@coffer/core-api';
import { unknownPolicies } from '@coffer/core-authorizer';
import type { ParsedPolicy } from '@coffer/core-policies/analysis';
import { TOO_LARGE, findGaps, isGuard, nearGuards, unknownReferences } from '@coffer/core-policies/analysis';
import { loopShare } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { assignments, storedPolicies } from './policy-uses.ts';
import type { PolicyUseDeps } from './policy-uses.ts';
import { unguardedProjects } from './unguarded-projects.ts';

const pathOf = (policy: string): string => `sys/policies/acl/${policy}`;
const unlisted = (message: string): Finding => ({ message, isUnknown: true, path: 'sys/auth' });

const inEachNamespace = (
  inspect: (deps: PolicyUseDeps, namespace: NamespaceRef) => AsyncIterable<Finding>,
): Pick<ConditionType<PolicyUseDeps>, 'severity' | 'scope' | 'runbook' | 'detect'> => ({
  severity: 'advice',
  scope: 'namespace',
  runbook: 'concepts/policy-warnings.md#production-checks',
  detect: async (deps, within) => {
    const findings: Finding[] = [];
    for await (const namespace of deps.namespaces().within(within))
      for await (const finding of inspect(deps, namespace)) findings.push({ ...finding, namespace });
    return findings;
  },
});

async function* gapsIn(deps: PolicyUseDeps, namespace: NamespaceRef): AsyncGenerator<Finding> {
  const all = await Array.fromAsync(storedPolicies(deps, namespace));
  if (!all.some(({ rules }) => rules.some(isGuard))) return;
  yield* unguardedProjects(all);
  await deps.mounts().awaken(namespace);
  const seen = new Set<string>();
  const isNew = (...key: readonly unknown[]): boolean => seen.size < seen.add(JSON.stringify(key)).size;
  async function* check(policies: readonly ParsedPolicy[], path: string): AsyncGenerator<Finding> {
    if (!isNew(policies.map(({ name }) => name))) return;
    const gaps = await findGaps(policies, (one) => deps.router.route(namespace, one), deps.clock);
    if (!gaps) yield { path, isUnknown: true, message: `It has ${TOO_LARGE}.` };
    for (const { guard, grant, text } of gaps ?? []) {
      const message = `Policy "${guard.policy}", line ${String(guard.line)}: ${text}.`;
      if (isNew(message)) yield { path, otherPaths: [guard.policy, grant.policy].map(pathOf), message };
    }
  }
  for (const policy of all) yield* check([policy], pathOf(policy.name));
  const byName = new Map(all.map((policy) => [policy.name, policy]));
  for await (const holder of assignments(deps, namespace))
    if (typeof holder === 'string') yield unlisted(holder);
    else {
      await loopShare();
      const names = policyNames(['default', ...holder.policies, ...((await holder.inherited?.()) ?? [])]);
      yield* check(nearGuards(names.flatMap((name) => byName.get(name) ?? [])), holder.path);
    }
}

async function* unknownIn(deps: PolicyUseDeps, namespace: NamespaceRef): AsyncGenerator<Finding> {
  for await (const { name: policy, rules } of storedPolicies(deps, namespace))
    for await (const { rule, folder, name, text } of unknownReferences(deps, namespace, rules))
      yield { path: pathOf(policy), otherPaths: [folder + name], message: `Line ${String(rule.line)}: ${text}.` };
  const firstHolders = new Map<string, string>();
  for await (const holder of assignments(deps, namespace))
    if (typeof holder === 'string') yield unlisted(holder);
    else {
      await loopShare();
      for (const name of holder.policies) firstHolders.set(name, firstHolders.get(name) ?? holder.path);
    }
  for (const name of await unknownPolicies(deps.policies, namespace, [...firstHolders.keys()]))
    yield { path: firstHolders.get(name), otherPaths: [pathOf(name)], message: `Policy "${name}" does not exist.` };
}

export const policyChecks: readonly ConditionType<PolicyUseDeps>[] = [
  {
    code: 'policy-protection',
    title: 'No rule gets around the protection of another',
    effect: 'A path that looks protected can be used without its approval, MFA or other restriction.',
    remedy: 'Change the rule that the finding names. Acknowledge the check if the exception is intended.',
    ...inEachNamespace(gapsIn),
  },
  {
    code: 'policy-references',
    title: 'The policies, approver groups and MFA methods in use exist',
    effect: 'A missing policy neither grants nor restricts. Requests wait for missing approvers, or fail their MFA.',
    remedy: 'Create the object, or correct the name. A dry run of deleting a missing policy lists all who name it.',
    ...inEachNamespace(unknownIn),
  },
];
