import { RequestError, coerceFields } from '@coffer/sdk';
import type { JsonObject, Operation, OrdinaryAccess } from '@coffer/sdk';
import type { Access, Acl, Route, Router } from '@coffer/core-api';

/**
 * Authorizes the ordinary requests that a route stands for (`PathSpec.actsAs`), with the request's own parameters.
 *
 * @returns why one of them is denied; undefined if all are allowed
 */
export function ordinaryAccessDenial(
  acl: Acl,
  access: Access,
  route: Route,
  router: Pick<Router, 'route'>,
): string | undefined {
  const { wrapTtlSeconds } = access;
  for (const ordinary of ordinaryRequests(access, route, router)) {
    const { path, operation } = ordinary;
    const decision = acl.decide({ ...ordinary, wrapTtlSeconds });
    if (decision.effect === 'conditional')
      return `the request would bypass the ${decision.controlGroup ? 'control group' : 'MFA'} of "${path}"`;
    if (decision.effect !== 'permit') return `the request also needs ${operation} on "${path}"`;
  }
  return undefined;
}

/** For the core's `actsAs`: an operation on all that is below a folder. See `Access.withFolder`. */
export const folderAccess = (operation: Operation, folder: string): OrdinaryAccess =>
  Object.assign([operation, `${folder}/*`, {}] as const, { withFolder: true });

/** For the core's `actsAs`: a request with only these parameters, since its path does not take the route's others. */
export const accessWithOnly = (operation: Operation, path: string, data: JsonObject): OrdinaryAccess =>
  Object.assign([operation, path, data] as const, { hasAllParameters: true });

/** The ordinary requests that a route stands for, each with its parameters. */
export function ordinaryRequests(access: Access, route: Route, router: Pick<Router, 'route'>): readonly Access[] {
  const { namespace } = access;
  return ordinaryAccesses(access, route).map((ordinary) => {
    const [wanted, relativePath, declared] = ordinary;
    const data = 'hasAllParameters' in ordinary ? declared : { ...access.data, ...declared };
    const path = route.mount.prefix + relativePath;
    const operation = wanted === 'create' && !router.route(namespace, path)?.path?.exists ? 'update' : wanted;
    return { namespace, path, operation, data, withFolder: 'withFolder' in ordinary || undefined };
  });
}

function ordinaryAccesses({ operation, data = {} }: Access, { path, captures }: Route): readonly OrdinaryAccess[] {
  if (!path?.actsAs || operation === 'help') return [];
  try {
    return path.actsAs(coerceFields(path.fields, captures, data, true).values, operation);
  } catch (error) {
    // The pipeline rejects the same invalid field before any handler runs.
    if (error instanceof RequestError) return [];
    throw error;
  }
}
