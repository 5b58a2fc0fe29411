import type { ConditionType, Finding } from '@coffer/core-api';
import type { NamespaceRef } from '@coffer/sdk';
import type { MountService } from '../mount-service.ts';
import type { SharedAccount } from './account-registry.ts';

const NAMED_MAX = 5;

function findingOf(namespace: NamespaceRef, { path, others }: SharedAccount): Finding {
  const otherPaths = others.slice(0, NAMED_MAX).map((other) => other.path);
  const rest = others.length > NAMED_MAX ? ' and others' : '';
  const message = `${path} is not rotated, because its account is also used by ${otherPaths.join(', ')}${rest}.`;
  return { namespace, path, otherPaths, message };
}

export const sharedAccount: ConditionType<MountService> = {
  code: 'shared-account',
  severity: 'warning',
  scope: 'namespace',
  effect:
    'Its rotations fail, since they would lock the others out. One of them may already have an outdated password.',
  remedy:
    "Give each its own account, delete all but one, or remove the configuration's rotation schedule. Then rotate " +
    'the static role that remains.',
  runbook: 'concepts/shared-accounts.md#stored-duplicates',
  async detect(service) {
    const namespaces = new Map<string, NamespaceRef>();
    for (const { type, entry } of await service.loaded())
      if (type.externalAccounts) namespaces.set(entry.namespace.id, entry.namespace);
    const findings: Finding[] = [];
    for (const namespace of namespaces.values())
      for (const shared of await service.accounts.sharedIn(namespace)) findings.push(findingOf(namespace, shared));
    return findings;
  },
};
