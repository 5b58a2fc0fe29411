/* How responses show an association. */
import { OWNER } from '@coffer/core-api';
import type { LiveMount } from '@coffer/core-api';
import { shownOwner } from '@coffer/core-authorizer';
import { isoTime, withoutEndSlashes } from '@coffer/kernel';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import { SYNC_STATUS } from './secrets-sync.ts';
import { leftMessage } from './left-copies.ts';
import { sourceId } from './records.ts';
import type { Association, Config, Copy, Failure, SubKey, SyncStatus, Target } from './records.ts';
import { MOUNT_GONE } from './source.ts';

export const OUTCOME = {
  sync_status: SYNC_STATUS,
  updated_at: schema.string('When the copy or its status last changed (RFC 3339).'),
  last_error: schema.string('Why the last attempt failed, or what it left at the destination, and what to do.'),
  drift_detected_at: schema.string('When a change at the destination was last overwritten (RFC 3339).').nullable(),
  owner: OWNER,
};

const ROW = {
  accessor: schema.string('Accessor of the mount.'),
  mount: schema.string('Path of the mount, or its accessor if it is gone.'),
  secret_name: schema.string('Name of the secret in the mount.'),
  sub_key: schema.string('The key, with granularity secret-key.'),
  external_name: schema.string('Name of the copy at the destination.'),
  ...OUTCOME,
};

export const ASSOCIATIONS = {
  store_type: schema.string('Type of the destination.'),
  store_name: schema.string('Name of the destination.'),
  associated_secrets: schema.record('One entry for each secret, or for each key with granularity secret-key.', ROW),
};

export interface Shown {
  readonly target: Target;
  readonly association: Association;
  readonly mount: LiveMount | undefined;
  readonly config: Config;
}

/** The names that hold a value of the secret, or may. */
export const externalNames = ({ copies }: Association): string[] =>
  copies
    .filter(
      ({ version, recoveredVersion, inFlight, left }) =>
        left?.isReadable ?? (version ?? recoveredVersion ?? inFlight) !== undefined,
    )
    .map(({ name }) => name);

export const UNKNOWN_COPIES =
  'a restore or a promotion may have lost the record of a copy: look for one at the destination, and delete it there';

function failureOf({ association, mount, config }: Shown, key: SubKey | undefined): Failure | undefined {
  if (!mount && !association.isRemoving) return { status: 'CLIENT_SIDE_ERROR', message: MOUNT_GONE };
  const { copies, failures, verifiedMs } = association;
  if (copies.length + failures.length === 0 && verifiedMs < config.rolledBackMs)
    return { status: 'UNKNOWN', message: UNKNOWN_COPIES };
  return failures.find((failure) => key === undefined || failure.key === undefined || failure.key === key);
}

/** Why the last attempt found the destination paused, and until when. */
export const pauseOf = ({ failures }: Association): string | undefined =>
  failures.find(({ isPause }) => isPause)?.message;

function statusOf({ association, config }: Shown, copies: readonly Copy[]): SyncStatus {
  if (copies.some(({ isWaiting }) => isWaiting)) return 'PENDING';
  if (association.verifiedMs < config.rolledBackMs || copies.some(({ inFlight }) => inFlight)) return 'UNKNOWN';
  if (copies.some(({ left }) => !left)) return 'SYNCED';
  return copies.some(({ left }) => left?.isReadable) ? 'CLIENT_SIDE_ERROR' : 'UNSYNCED';
}

export const leftMessages = (copies: readonly Copy[]): string[] =>
  copies.filter(({ left, isWaiting }) => left && !isWaiting).map(leftMessage);

/** @param key undefined for all copies together */
export function outcomeOf(shown: Shown, key?: SubKey): Infer<typeof OUTCOME> {
  const { association } = shown;
  const copies = association.copies.filter((copy) => key === undefined || copy.key === key);
  const failure = failureOf(shown, key);
  const driftMs = Math.max(0, ...copies.map((copy) => copy.driftMs ?? 0));
  return {
    sync_status: association.isPending ? 'PENDING' : (failure?.status ?? statusOf(shown, copies)),
    updated_at: isoTime(association.updatedMs),
    last_error: failure?.message ?? leftMessages(copies).join('; '),
    drift_detected_at: driftMs > 0 ? isoTime(driftMs) : null,
    owner: shownOwner(association.owner),
  };
}

export type Rows = Record<string, Infer<typeof ROW>>;

/** Adds the entries of an association to `associated_secrets`. It has one even without a copy. */
export function addRows(rows: Rows, shown: Shown): void {
  const { target, association, mount } = shown;
  const keys = new Set([...association.copies, ...association.failures].map(({ key }) => key));
  keys.delete(undefined);
  for (const key of keys.size > 0 ? keys : [null]) {
    let id = typeof key === 'string' ? `${sourceId(target)}/${key}` : sourceId(target);
    // The key "c" of "a/b" and the key "b/c" of "a".
    while (id in rows) id += '/';
    const copies = association.copies.filter((copy) => copy.key === key);
    rows[id] = {
      accessor: target.accessor,
      mount: mount ? withoutEndSlashes(mount.prefix) : target.accessor,
      secret_name: target.secretName,
      sub_key: key ?? '',
      external_name: (copies.find(({ left }) => !left) ?? copies[0])?.name ?? '',
      ...outcomeOf(shown, key),
    };
  }
}
