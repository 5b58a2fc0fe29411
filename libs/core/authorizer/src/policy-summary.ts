/* What a caller's policies mention. None of this authorizes a request. */
import type { Access, Acl, Capability, Decision, Principal, RequiredMfa } from '@coffer/core-api';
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

/** A path that is asked about, for any operation. */
type AskedPath = Pick<Access, 'namespace' | 'path' | 'storedPaths'>;

const OPERATIONS = ['create', 'delete', 'list', 'patch', 'read', 'scan', 'update'] as const;

function decideAnyInput(acl: Acl, asked: AskedPath, operation: (typeof OPERATIONS)[number]): Decision {
  const isFolder = operation === 'list' || operation === 'scan';
  const path = (isFolder && !asked.path.endsWith('/') ? `${asked.path}/` : asked.path).replace(/^\//, '');
  return acl.decide({ ...asked, path, operation, anyInput: true });
}

/** Whether a rule for another path to the same object takes away a capability that the path's own rule grants. */
export function isDeniedByOtherPath(acl: Acl, asked: AskedPath, capability: Capability): boolean {
  const operation = OPERATIONS.find((one) => one === capability);
  return operation !== undefined && decideAnyInput(acl, asked, operation).otherPath !== undefined;
}

/** As `Acl.capabilities`, and under the rules for the other names of the object. */
export function capabilitiesOf({ acl }: Pick<Principal, 'acl'>, asked: AskedPath): readonly Capability[] {
  const granted = acl.capabilities(asked.namespace, asked.path);
  if (!asked.storedPaths) return granted;
  const usable = granted.filter((capability) => !isDeniedByOtherPath(acl, asked, capability));
  return usable.length > 0 ? usable : ['deny'];
}

/** The operations on a path that need an approval or MFA, such as `read:approval` and `update:mfa`. */
export const conditionsOn = ({ acl }: Principal, asked: AskedPath): readonly string[] =>
  OPERATIONS.flatMap((operation) => {
    const decision = decideAnyInput(acl, asked, operation);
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
