import type { Consequence, Dependent, DependentsSearch, HeldRequest, RemovalTarget } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { prefixOf } from '@coffer/core-router';
import { roleOf } from './participants.ts';
import type { PendingRequestDeps } from './pending-requests.path.ts';
import { PENDING } from './review-access.ts';

const OUTDATED: Consequence = {
  type: 'pending-request',
  effect: 'broken',
  text: 'makes pending approval requests out of date',
};

function matcherOf(target: RemovalTarget): ((held: HeldRequest) => boolean) | undefined {
  if (target.kind === 'namespace') return () => true;
  if (target.kind === 'mount') return ({ path }) => path.startsWith(prefixOf(target.entry));
  // Other requests on the path of a revocation are for other certificates.
  if (target.kind !== 'objects' || target.issuers) return undefined;
  const { mount, secrets = [], values = 'deleted', leases = [] } = target;
  const names = new Set(secrets === 'all' ? [] : secrets);
  const paths = new Set([...names].flatMap((name) => mount.type.secrets?.readPaths(name) ?? []));
  return ({ path, operation, secret }) => {
    if (!path.startsWith(mount.prefix)) return false;
    if (secret) return names.has(secret.name);
    if (operation === 'read' && values !== 'deleted' && values !== 'moved') return false;
    const below = path.slice(mount.prefix.length);
    return path === target.path || paths.has(below) || leases.some((prefix) => `${below}/`.startsWith(prefix));
  };
}

/** The held requests that act on the target. A caller sees its own, and those that `PENDING` would list. */
export async function* requestDependents(
  deps: PendingRequestDeps,
  { target, caller }: DependentsSearch,
): AsyncIterable<Dependent> {
  const [{ namespace }, { principal }, matches] = [target, caller, matcherOf(target)];
  if (!matches) return;
  const lists = (sudo: boolean): boolean => permits(caller, { namespace, path: PENDING, operation: 'list', sudo });
  const sees = async (held: HeldRequest): Promise<boolean> => {
    if (principal?.token.saltedId === held.saltedTokenId || lists(true)) return true;
    const entityId = principal?.token.entityId;
    return !!entityId && lists(false) && (await roleOf(deps, held, await deps.identity.entity(entityId))) !== 'none';
  };
  for await (const { held, accessor } of deps.requests.pendingIn(namespace, matches))
    if (accessor !== caller.heldAccessor)
      yield { consequence: OUTDATED, name: `${held.operation} ${held.path}`, isVisible: await sees(held) };
}
