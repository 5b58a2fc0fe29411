/* Whether a held request can still do what it was sent for. */
import type { HeldRequest, Mounts, Route, Router, TargetState } from '@coffer/core-api';
import { coreContext, forbids, permits } from '@coffer/core-authorizer';
import { entryRevision } from '@coffer/core-records';
import type { RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { Role } from './participants.ts';

export interface RouteDeps {
  readonly router: Pick<Router, 'route'>;
  readonly mounts: () => Pick<Mounts, 'awaken'>;
}

/** Undefined if its mount is gone or was replaced. */
export async function routeOf(
  deps: RouteDeps,
  { namespace, path, mountUuid }: HeldRequest,
): Promise<Route | undefined> {
  await deps.mounts().awaken(namespace);
  const found = deps.router.route(namespace, path);
  return found && (mountUuid ?? found.mount.entry.uuid) === found.mount.entry.uuid ? found : undefined;
}

/** The paths that read the request's object. For a KV secret, its data comes first and its metadata next. */
export const readPathsOf = ({ secret, path }: HeldRequest, { mount }: Route): readonly string[] =>
  (secret && mount.type.secrets?.readPaths(secret.name).map((below) => mount.prefix + below)) ?? [path];

const changedEntries = (tx: Transaction, state: TargetState | undefined): Promise<boolean[]> =>
  Array.fromAsync(Object.entries(state?.entries ?? {}), async ([key, held]) => (await entryRevision(tx, key)) !== held);

/** Null if only running it can tell. */
export async function isOutdated(tx: Transaction, held: HeldRequest, route: Route): Promise<boolean | null> {
  const dependencies = await changedEntries(tx, held.dependencies);
  if (held.summary?.fails || held.token === null || dependencies.includes(true)) return true;
  const target = await changedEntries(tx, held.target);
  // A folder may have new secrets, which no stored entry shows.
  if (!target.includes(true))
    return target.length + dependencies.length === 0 || route.path?.checksOtherPaths ? null : false;
  // Some entries may belong to other objects, such as the mount's settings.
  return route.path?.preview || !target.includes(false) ? true : null;
}

/** As `isOutdated`, but null for a caller who must not learn when a secret changes. */
export async function outdatedFor(
  deps: RouteDeps,
  held: HeldRequest,
  { role, approved }: { readonly role: Role; readonly approved: boolean },
  context: RequestContext,
): Promise<boolean | null> {
  const { principal, transaction } = coreContext(context);
  const route = await routeOf(deps, held);
  if (!route) return true;
  const reads = readPathsOf(held, route).map(
    (path) => ({ namespace: held.namespace, path, operation: 'read' }) as const,
  );
  const isAboutSecrets = route.mount.type.secrets ?? route.path?.checksOtherPaths;
  const mayKnow =
    reads.some((read) => permits({ principal }, read)) ||
    (role === 'approver' && !reads.some((read) => forbids({ principal }, read))) ||
    // Collecting an approved request would tell the same.
    (role === 'requester' && (approved || !isAboutSecrets));
  return mayKnow ? isOutdated(transaction, held, route) : null;
}
