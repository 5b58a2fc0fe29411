import { StorageError } from '@coffer/storage';
import type { QueryResult } from 'pg';
import { Refused } from '../refused.ts';
import type { Repair } from '../refused.ts';
import { Unreachable } from '../remote-store.ts';

/**
 * SQLSTATE (PostgreSQL, appendix A): the server goes down or comes up, has no room, asks to try again, or became a
 * replica while its successor is elsewhere. A pooler that came in between knows nothing of prepared statements (26000,
 * 42P05).
 */
const PASSING = /^(08...|57P0[1-5]|53300|57014|40001|40P01|55P03|25P0[123]|25006|26000|42P05)$/;

export const IS_REPLICA = 'the database is a read-only replica: connect to the primary';
const HAS_ROW_SECURITY =
  'row-level security applies to a table of the storage, and can hide its rows: disable it, or give the role BYPASSRLS';

/** What the driver says of a failure. */
interface Failure {
  readonly code?: unknown;
  readonly message?: unknown;
  /** Only what the server says has one: codes of this machine may look like an SQLSTATE (`EPIPE`). */
  readonly severity?: unknown;
}

/**
 * `Unreachable` where a statement may have taken effect, or is worth another try; `StorageError` where it was refused.
 */
export function failureOf(error: unknown): Unreachable | StorageError {
  const { code, message, severity } = error as Failure;
  const text = typeof message === 'string' && message !== '' ? message : String(code ?? 'no response');
  if (typeof code !== 'string' || !isFromServer(error) || PASSING.test(code))
    return new Unreachable(text, { cause: error });
  // A server that crashes while it writes its log, as on a full disk, may find the commit there when it recovers.
  if (severity === 'PANIC') return new Unreachable(text, { cause: error });
  // Messages of the server name tables and rights, and no values: those are parameters.
  return new Refused(repairOf(code), `the database returned an error (SQLSTATE ${code}): ${text}`, { cause: error });
}

/** Whether an error of the driver is the server's own, and not one of the network or a timeout. */
export const isFromServer = (error: unknown): boolean => typeof (error as Failure).severity === 'string';

/** A missing table is no evidence of lost data: it may only be in a schema that the role can no longer use. */
function repairOf(sqlstate: string): Repair {
  if (/^(28...|42501|42P01)$/.test(sqlstate)) return 'permissions';
  return sqlstate.startsWith('53') ? 'capacity' : 'store';
}

/** The statement has reached a replica, which may be promoted at any moment. */
export class OnReplica extends Unreachable {}

/** What the column of `guard` says is wrong with a result, if anything. */
export function failureOfGuard({ rows }: QueryResult): Unreachable | StorageError | undefined {
  const unfit = (rows[0] as { readonly unfit?: string | null } | undefined)?.unfit;
  if (unfit === 'replica') return new OnReplica(IS_REPLICA);
  if (unfit === 'row-security') return new Refused('permissions', HAS_ROW_SECURITY);
  return undefined;
}

/**
 * A commit whose wait for a synchronous replica is cancelled succeeds, with only a warning. That has no SQLSTATE of its
 * own, and its text is translated, so it is known by the function that raises it.
 */
export function failureOfNotice(notice: {
  readonly routine: string | undefined;
  readonly message: string | undefined;
}): Unreachable | undefined {
  if (notice.routine !== 'SyncRepWaitForLSN') return undefined;
  return new Unreachable(`the write may be missing on the replica: ${notice.message ?? 'no reason given'}`);
}

/** Whether a statement was refused because a table or a column does not exist. */
export function isUndefinedName(error: unknown): error is StorageError {
  const code = error instanceof StorageError ? (error.cause as Failure | undefined)?.code : undefined;
  return code === '42P01' || code === '42703';
}
