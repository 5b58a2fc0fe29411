/* Decides what may be done with a name at a destination. No destination plugin does. */
import { badRequest } from '@coffer/sdk';
import type { RemoteSecret } from '@coffer/sdk';
import type { Copy } from './records.ts';

/** `overwrite` replaces a change made at the destination. `release` gives up a name that holds nothing of ours. */
export const ACTIONS = ['none', 'create', 'update', 'overwrite', 'adopt', 'delete', 'release'] as const;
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

function isOwn({ copy, owner }: NameState, remote: RemoteSecret): boolean {
  if (remote.version === copy?.foreignVersion) return false;
  if (remote.createdMs !== undefined)
    return (
      remote.createdMs === copy?.createdMs || Math.abs(remote.createdMs - (copy?.creatingMs ?? Infinity)) < WINDOW_MS
    );
  if (remote.owner === undefined) return remote.version === copy?.version;
  // A deleted copy reserves its name for weeks, which must not block the secret that takes its place.
  return remote.isDeleted ? remote.owner.split('-')[0] === owner.split('-')[0] : remote.owner === owner;
}

/** @param digest of what the copy should hold @throws RequestError `bad-request` if it must not be written */
export function actionToWrite(state: NameState, digest: string, mayAdopt: boolean): Action {
  const { name, copy, remote } = state;
  const version = remote?.isDeleted ? undefined : remote?.version;
  const isForeign = remote && !isOwn(state, remote);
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
  if (copy?.version !== undefined && !copy.inFlight && version !== copy.version) return 'overwrite';
  if (version === undefined) return 'create';
  return copy?.digest === digest ? 'none' : 'update';
}

/** @throws RequestError `bad-request` if deleting the copy would lose a value that someone else wrote */
export function actionToDelete(state: NameState, nowMs: number): Action {
  const { name, copy, remote } = state;
  if (!copy || !remote || remote.isDeleted || !isOwn(state, remote)) return 'release';
  const wasInterrupted = nowMs - (copy.sentMs ?? -Infinity) < WINDOW_MS && !state.mayBeStale;
  if ([copy.version, copy.recoveredVersion, ''].includes(remote.version) || wasInterrupted) return 'delete';
  throw badRequest(
    `"${name}" ${copy.inFlight === 'write' ? 'may have been' : 'was'} changed at the destination, so it was not ` +
      'deleted: delete it there, or remove the association with keep_remote=true',
  );
}
