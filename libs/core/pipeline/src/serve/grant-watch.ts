import type { Clients } from '@coffer/core-api';
import { IMPORT_RUN_HEADER } from '@coffer/core-records';
import { returns } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { ServingRun } from '../run.ts';
import { callerOf } from './removal-warnings.ts';

/** Whether a request may delete a user or role of an auth method, or change what its tokens get or whom it trusts. */
export function mayChangeGrant({ route, declared, request, path }: ServingRun): boolean {
  if (route.mount.entry.table !== 'auth' || declared.response === returns.auth) return false;
  // An import replaces a user by deleting and creating it, and brings the user's entity and tokens along.
  if (IMPORT_RUN_HEADER in request.headers) return false;
  if (request.operation === 'delete') return true;
  if (!['create', 'update', 'patch'].includes(request.operation)) return false;
  if (path.pattern === 'config') return true;
  return Object.values(path.fields).some(({ spelling }) => spelling === 'policy-name' || spelling === 'cidr');
}

/** See `Clients.watch`. */
export function watchGrant(run: ServingRun, tx: Transaction): ReturnType<Clients['watch']> {
  const { route, fields, request, services, keepsAlias } = run;
  const isDeletion = request.operation === 'delete';
  return services.clients.watch(tx, { caller: callerOf(run), route, values: fields, isDeletion, keepsAlias });
}
