import { isCorrupt } from '@coffer/kernel';
import { deny, permits } from '@coffer/core-authorizer';
import { askEngine } from '@coffer/core-engine-host';
import { RequestError } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { RoutedRun } from '../run.ts';
import { accessOf } from './reauthorize.ts';

/** As Vault words what policies refuse; clients show it line by line. */
export const DENIED = '1 error occurred:\n\t* permission denied\n\n';

/** Whether a write makes something or changes it, as the transaction of the context sees it. */
export async function whichWrite(
  { path, route, fields }: RoutedRun,
  context: RequestContext,
): Promise<'create' | 'update'> {
  const exists = path.exists;
  if (!exists) return 'update';
  try {
    return (await askEngine(route.mount, () => exists(route.mount.engine, fields, context))) ? 'update' : 'create';
  } catch (error) {
    // A damaged record exists, and replacing it is the way to repair it.
    if (isCorrupt(error)) return 'update';
    throw error;
  }
}

/**
 * Between `authorize` and the transaction that writes, others may have made or removed what is written. So who may only
 * create, or only update, is judged again where it is written: the batch is not committed if the answer changes once
 * more.
 *
 * @throws RequestError `permission-denied`
 */
export async function recheckCreateOrUpdate(run: RoutedRun, context: RequestContext): Promise<void> {
  const { principal, decision } = run;
  if (decision?.effect !== 'permit' || decision.onlyAs === undefined || !run.path.exists) return;
  const operation = await whichWrite(run, context);
  if (operation === decision.onlyAs) return;
  run.operation = operation;
  if (permits({ principal }, { ...accessOf(run, operation), sudo: decision.sudo })) return;
  const reason = `the rules grant ${decision.onlyAs}, and it became ${operation} before it was written`;
  run.decision = deny('missing-capability', reason);
  throw new RequestError('permission-denied', DENIED);
}
