/* A token alone must not replace the second factor that its policies require. */
import type { RequiredMfa } from '@coffer/core-api';
import { coreContext, isGrantedByName, mfaMethodsOf } from '@coffer/core-authorizer';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef, RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { Method, MfaConfig } from './records.ts';
import { allMethods } from './records.ts';
import { nearestMethod } from './step-up.ts';

interface Service {
  inForce(tx: Transaction, namespace: NamespaceRef): MaybePromise<MfaConfig>;
  currentEntityId(entityId: string): Promise<string>;
}

/** The entries of the caller's policies that name a method, as the request's transaction sees it. */
async function naming(service: Service, { id }: Method, context: RequestContext): Promise<readonly RequiredMfa[]> {
  const { principal, transaction } = coreContext(context);
  const found: RequiredMfa[] = [];
  for (const entry of mfaMethodsOf(principal))
    if (nearestMethod(await service.inForce(transaction, entry.namespace), entry.name)?.id === id) found.push(entry);
  return found;
}

/** The entities, after merges, of the caller's token and of those who created it. */
async function entitiesOf(service: Service, context: RequestContext): Promise<readonly string[]> {
  const { token } = coreContext(context);
  const ids = [token?.entityId, token?.makerId, ...(token?.laterMakerIds ?? [])].filter((id) => id !== undefined);
  return [...new Set(await Promise.all(ids.map((id) => service.currentEntityId(id))))];
}

/** Validates a method if the caller's policies require it anywhere. @throws RequestError `permission-denied` */
export async function passIfRequired(service: Service, method: Method, context: RequestContext): Promise<void> {
  await pass(service, await naming(service, method, context), context);
}

/** See `SecondFactor.authorizeMerge`. */
export async function authorizeMerge(service: Service, ids: readonly string[], context: RequestContext): Promise<void> {
  if (!(await entitiesOf(service, context)).some((id) => ids.includes(id))) return;
  const methods = allMethods(await service.inForce(coreContext(context).transaction, context.request.namespace));
  await pass(service, (await Promise.all(methods.map((one) => naming(service, one, context)))).flat(), context);
}

async function pass(service: Service, required: readonly RequiredMfa[], context: RequestContext): Promise<void> {
  if (required.length === 0) return;
  if ((await entitiesOf(service, context)).length > 1)
    throw new RequestError('permission-denied', "permission denied: this requires MFA by the token's creator");
  await coreContext(context).stepUp(required);
}

/** Whether an entity's secret is one that the caller's policies require. */
async function isOwnFactor(
  service: Service,
  method: Method,
  entityId: string,
  context: RequestContext,
): Promise<boolean> {
  if ((await naming(service, method, context)).length === 0) return false;
  return (await entitiesOf(service, context)).includes(await service.currentEntityId(entityId));
}

/** @throws RequestError `permission-denied` */
export async function authorizeDestroy(...args: Parameters<typeof isOwnFactor>): Promise<void> {
  const [service, method, , context] = args;
  if (await isOwnFactor(...args)) await passIfRequired(service, method, context);
}

/** No factor can protect the first one, so a wildcard does not grant it. @throws RequestError `permission-denied` */
export async function authorizeEnrollment(...args: Parameters<typeof isOwnFactor>): Promise<void> {
  const [, , , context] = args;
  if (!isGrantedByName(context) && (await isOwnFactor(...args)))
    throw new RequestError(
      'permission-denied',
      `permission denied: enrolling yourself in a method that your policies require needs a rule for "${context.request.path}" without a trailing wildcard`,
    );
}
