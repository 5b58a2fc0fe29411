import type { PolicyStore } from '@coffer/core-api';
import { isCorrupt, loopShare } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { permits } from './indirect-access.ts';
import type { Requester } from './indirect-access.ts';

const WARNINGS_MAX = 10;

/** The names that no policy of the namespace has. An expired policy is unknown, and a damaged one exists. */
export async function unknownPolicies(
  policies: Pick<PolicyStore, 'get'>,
  namespace: NamespaceRef,
  names: readonly string[],
): Promise<readonly string[]> {
  const unknown: string[] = [];
  for (const name of policyNames(names)) {
    await loopShare();
    try {
      // A login fills in the templates of a JWT role's policy names.
      if (name !== 'root' && !name.includes('{{') && !(await policies.get(namespace, name))) unknown.push(name);
    } catch (error) {
      if (!isCorrupt(error)) throw error;
    }
  }
  return unknown;
}

/** For a write that names policies. It tells the caller only what listing or reading them would. */
export async function unknownPolicyWarnings(
  policies: Pick<PolicyStore, 'get'>,
  caller: Requester,
  namespace: NamespaceRef,
  names: readonly string[],
): Promise<readonly string[]> {
  const mayList = permits(caller, { namespace, path: 'sys/policies/acl/', operation: 'list' });
  return (await unknownPolicies(policies, namespace, names))
    .filter((name) => mayList || permits(caller, { namespace, path: `sys/policies/acl/${name}`, operation: 'read' }))
    .slice(0, WARNINGS_MAX)
    .map((name) => `policy "${name}" does not exist, so it has no effect: create it, or correct the name`);
}
