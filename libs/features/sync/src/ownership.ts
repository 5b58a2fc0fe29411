/* Decides what may be done with a name at a destination. No destination plugin does. */
import { badRequest } from '@coffer/sdk';
import type { RemoteSecret, RequestError } from '@coffer/sdk';
import { disabledVersion, enabledVersion } from '@coffer/secret-store';
import type { Copy } from './records.ts';

/**
 * `overwrite` replaces a change made at the destination. `release` gives up a name that holds nothing of ours. A secret
 * with versions by others is not deleted: `disable` makes ours unreadable, and `keep` leaves them readable.
 */
export const ACTIONS = [
  'none',
  'create',
  'recover',
  'update',
  'overwrite',
  'adopt',
  'delete',
  'release',
  'disable',
  'keep',
] as const;
export type Action = (typeof ACTIONS)[number];

/** For how long a change at the destination is attributed to a write with an unknown outcome. Covers clock skew. */
const WINDOW_MS = 60_000;

export interface NameState {
  readonly name: string;
  readonly copy: Copy | undefined;
  readonly remote: RemoteSecret | undefined;
  /** The association's tag: `<destination>-<association>`, both hashed. */
  readonly owner: string;
  /** The source is from before a restore or a promotion, so the destination may have a newer value. */
  readonly mayBeStale: boolean;
}

/** Whether it holds a value that was recorded as ours. That outweighs its tag, which a failed write can change. */
const isRecorded = (copy: Copy | undefined, { version }: RemoteSecret): boolean =>
  version !== '' && (version === copy?.version || version === copy?.recoveredVersion);

/** Whether a copy that was left shows one of our versions, which someone may have enabled again. */
const showsLeftVersion = (copy: Copy | undefined, { version }: RemoteSecret): boolean =>
  Boolean(copy?.left && copy.earlierVersions?.includes(enabledVersion(version)));

function isOwn({ copy, owner }: NameState, remote: RemoteSecret): boolean {
  if (isRecorded(copy, remote)) return true;
  // Of disabled versions from the same second, Azure cannot tell which is the current one.
  if (copy?.left?.isReadable === false)
    return (
      (remote.owner === owner || showsLeftVersion(copy, remote)) && remote.version === disabledVersion(remote.version)
    );
  // An adoption counts only once its write is confirmed.
  if (copy?.foreignVersion !== undefined) return false;
  // A deleted copy reserves its name for weeks, which must not block the secret that takes its place.
  if (remote.isDeleted) return remote.owner?.split('-')[0] === owner.split('-')[0];
  // Google creates a secret before its first value, which it may then reject.
  if (remote.version === '') return remote.owner === owner;
  if (!copy || (copy.version === undefined && !copy.inFlight)) return false;
  if (remote.createdMs === undefined) return remote.owner === owner;
  return remote.createdMs === copy.createdMs || Math.abs(remote.createdMs - (copy.creatingMs ?? Infinity)) < WINDOW_MS;
}

/** @param digest of what the copy should hold @throws RequestError `bad-request` if it must not be written */
export function actionToWrite(state: NameState, digest: string, mayAdopt: boolean): Action {
  const { name, copy, remote } = state;
  const version = remote?.isDeleted ? undefined : remote?.version;
  const isForeign = remote && !isOwn(state, remote) && !showsLeftVersion(copy, remote);
  if (isForeign && remote.isDeleted)
    throw badRequest(`"${name}" is someone else's deleted secret at the destination: recover or purge it there first`);
  const found = copy?.version === undefined ? 'exists' : 'was replaced';
  if (isForeign && !mayAdopt)
    throw badRequest(
      `"${name}" ${found} at the destination, and this association did not write it: set the association with ` +
        'adopt=true to overwrite it, or change secret_name_template',
    );
  if (state.mayBeStale && version !== copy?.version)
    throw badRequest(
      `"${name}" may be newer at the destination than in the restored state: write the current value to the secret, ` +
        'or set the association again to overwrite the copy',
    );
  if (isForeign) return 'adopt';
  if (copy?.version !== undefined && !copy.inFlight && !copy.left && version !== copy.version) return 'overwrite';
  if (version === undefined) return remote ? 'recover' : 'create';
  return copy?.digest === digest ? 'none' : 'update';
}

/** @throws RequestError `bad-request` if deleting the copy would lose a value that someone else wrote */
export function actionToDelete(state: NameState, nowMs: number): Action {
  const { copy, remote } = state;
  if (!copy || !remote || remote.isDeleted) return 'release';
  if (copy.left) {
    if (isOwn(state, remote)) return copy.left.error === undefined ? 'none' : 'delete';
    return copy.earlierVersions?.includes(remote.version) ? 'delete' : 'release';
  }
  if (remote.version === copy.foreignVersion) return 'release';
  if (isOwn(state, remote)) {
    const wasInterrupted = nowMs - (copy.sentMs ?? -Infinity) < WINDOW_MS && !state.mayBeStale;
    const isEmpty = remote.version === '' && !copy.version;
    if (isRecorded(copy, remote) || wasInterrupted || isEmpty) return 'delete';
  } else if (copy.inFlight !== 'write' || copy.foreignVersion === undefined) return 'release';
  throw changedError(copy);
}

export function changedError({ name, inFlight }: Copy): RequestError {
  return badRequest(
    `"${name}" ${inFlight === 'write' ? 'may have been' : 'was'} changed at the destination, so it was not ` +
      'deleted: delete it there, or remove the association with keep_remote=true',
  );
}
