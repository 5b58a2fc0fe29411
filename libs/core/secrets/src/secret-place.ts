import { checkPathField } from '@coffer/core-router';
import { RequestError, badRequest } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';
import { MountView } from '@coffer/core-records';
import type { CoreRequestContext } from '@coffer/core-api';
import { isVisible } from '@coffer/core-authorizer';
import type { Transaction } from '@coffer/storage';
import type { SecretsService } from './secrets-service.ts';
import type { Reach } from './sight.ts';

/** A secret or a folder in a mount, as a request sees it. */
export interface SecretPlace extends Reach {
  /** '' or ending with `/` for a folder. */
  readonly name: string;
  readonly view: StorageView;
  /** The one that `view` writes into. */
  readonly transaction: Pick<Transaction, 'rehearse' | 'getParsed'>;
}

/**
 * The mount of a path within the request's namespace, and the name there.
 *
 * @param field names the path in refusals
 * @throws RequestError `bad-request`; `permission-denied` for who may do nothing there, whatever is mounted
 */
export async function secretPlaceOf(
  service: SecretsService,
  context: CoreRequestContext,
  field: string,
  path: string,
): Promise<SecretPlace> {
  checkPathField(field, path);
  const { router, mounts } = service;
  const {
    request: { namespace },
    transaction,
  } = context;
  const principal = await service.principalOf(context);
  const mount = router.mount(namespace, path) ?? router.mount(namespace, `${path}/`);
  if (!isVisible(principal, namespace, mount?.prefix ?? path)) throw new RequestError('permission-denied');
  const tree = mount?.type.secrets;
  if (!mount || !tree) throw badRequest(`${field} "${path}" is not in a KV mount of this namespace`);
  if (mount.unavailable !== undefined) throw new RequestError('internal', mount.unavailable);
  // What is written stays with the mount: one that goes meanwhile has the request judged again.
  if (!(await mounts().stillServes(transaction, mount.entry)))
    throw new RequestError('no-route', `no handler for route "${path}". route entry not found.`);
  const view = new MountView(transaction, mount.storagePrefix);
  return { principal, namespace, mount, tree, view, transaction, name: path.slice(mount.prefix.length) };
}
