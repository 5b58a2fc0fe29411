/* What a caller's policies mention. None of this authorizes a request. */
import type { Access, Acl, Capability, Principal, RequiredMfa } from '@coffer/core-api';
import type { NamespaceRef } from '@coffer/sdk';
import { isGrant } from './decision.ts';

/** Whether the caller may know of a mount or namespace: as in Vault, if any rule grants anything below it. */
export const isVisible = (principal: Principal | undefined, namespace: NamespaceRef, prefix: string): boolean =>
  principal?.acl.touches(namespace, prefix) ?? false;

/** Whether a request could be served with some parameters, MFA and approvals. */
export function hasCapability(principal: Principal | undefined, access: Access): boolean {
  const decision = principal?.acl.decide({ ...access, anyInput: true });
  return decision !== undefined && isGrant(decision);
}

export const capabilitiesOf = ({ acl }: Principal, namespace: NamespaceRef, path: string): readonly Capability[] =>
  acl.capabilities(namespace, path);

const OPERATIONS = ['create', 'delete', 'list', 'patch', 'read', 'scan', 'update'] as const;

/** The operations on a path that need an approval or MFA, such as `read:approval` and `update:mfa`. */
export const conditionsOn = ({ acl }: Principal, namespace: NamespaceRef, path: string): readonly string[] =>
  OPERATIONS.flatMap((operation) => {
    const isFolder = operation === 'list' || operation === 'scan';
    const asked = (isFolder && !path.endsWith('/') ? `${path}/` : path).replace(/^\//, '');
    const decision = acl.decide({ namespace, path: asked, operation, anyInput: true });
    if (decision.effect !== 'conditional') return [];
    return [
      ...(decision.controlGroup ? [`${operation}:approval`] : []),
      ...(decision.mfaMethods.length > 0 ? [`${operation}:mfa`] : []),
    ];
  });

export const resultantAclOf = ({ acl }: Principal): ReturnType<Acl['describe']> => acl.describe();

/** The methods that the caller needs for any path. */
export const mfaMethodsOf = (principal: Principal | undefined): readonly RequiredMfa[] =>
  principal?.acl.conditions().flat() ?? [];

export const hasConditions = ({ acl }: Principal): boolean => acl.conditions().length > 0;
