import { SEAL_KEY_COPY_KEY, WRAP_KEYS_KEY, decodeSealConfig } from '@coffer/barrier';
import type { AesGcmBarrier, StoredKeys } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { LEFTOVERS_PREFIX } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import { SHARE_BACKUP_KEYS, UNVERIFIED_SNAPSHOTS } from '@coffer/core-system';
import type { RestoreResult } from '@coffer/core-system';
import { equalInConstantTime, isCorrupt, wipe } from '@coffer/kernel';
import { POSITION_KEY, SITE_KEY, isSiteLocal } from '@coffer/replication';
import { carryOutRestore, comparisonFailure, previewRestore } from '@coffer/rollback';
import type { ComparedSnapshot } from '@coffer/rollback';
import { badRequest } from '@coffer/sdk';
import type { OptimisticTransactor, Reader } from '@coffer/storage';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { REPLACED_KEY, siteRecords } from '../replication/site-records.ts';
import type { NodeSeal } from '../seals/node-seal.ts';
import { ancestryOf } from './ancestry.ts';
import type { SiteRelation } from './site-relation.ts';

/** A snapshot that has been received and verified. */
export interface ReceivedSnapshot extends ComparedSnapshot, SiteRelation {
  readonly keys: StoredKeys;
  /** The encrypted `COMPATIBILITY_RECORD`, if the snapshot has one. */
  readonly compatibilityRecord: Uint8Array | undefined;
  /** The encrypted `REPLACED_KEY`, if it has one. */
  readonly replacementMark: Uint8Array | undefined;
  /** Install it even if the configured seals cannot decrypt it. */
  readonly skipSealCheck: boolean;
  /** Replaces the state on every node; see `RaftNode.restore`. A dry run has none. */
  readonly install:
    ((kept: readonly StateRecord[], isOmitted?: (key: string) => boolean) => Promise<unknown>) | undefined;
}

/** The cluster that a snapshot is restored into. */
export interface RestoreTarget {
  /** Below the barrier. */
  readonly storage: Reader;
  readonly barrier: AesGcmBarrier;
  readonly seal: NodeSeal;
  readonly transactor: Pick<OptimisticTransactor, 'guard' | 'settled'>;
  /** For comparing the snapshot with the present state. */
  readonly comparison: ReplicationDeps;
  /** The storage prefix of the `sys/` mount. */
  readonly systemPrefix: string;
  /** The replication records for the restored state, in plaintext; empty if it was never replicated. */
  readonly role: ReadonlyMap<string, Uint8Array>;
}

const SEAL_KEPT =
  'The snapshot was saved under another seal key. This cluster keeps its current seal and its current unseal or ' +
  "recovery keys; the snapshot's are not restored.";
const SEALED = "All nodes have sealed, because the snapshot has other keys. This cluster's former keys are invalid.";
const NOT_COMPARED = 'Any revocations that the original cluster made after the snapshot are unknown here.';
const SKIP = 'use -force -skip-seal-check (API: snapshot-force?skip_seal_check=true)';
const TO_UNSEAL = {
  shares: "Unseal each node with the snapshot's unseal keys.",
  migration: 'Its seal is not the configured one: run "operator unseal -migrate" on each node, with its keys.',
  'by-itself': "The nodes unseal automatically, and have the snapshot's recovery keys.",
} as const;

/**
 * A cluster that can decrypt the snapshot keeps its seal and its other site-local records. Any other takes those of
 * the snapshot, and seals.
 *
 * @throws RequestError, StorageError, BarrierError
 */
export function restoreSite(target: RestoreTarget, snapshot: ReceivedSnapshot): Promise<RestoreResult> {
  const restore = async (): Promise<RestoreResult> => {
    const keyring = target.barrier.exportKeyringOf(snapshot.keys);
    if (!keyring) return replacingSeal(target, snapshot);
    try {
      return await keepingSeal(target, snapshot, keyring);
    } finally {
      wipe(keyring);
    }
  };
  return snapshot.install ? target.seal.manager.changes.suspendedDuring(restore) : restore();
}

async function keepingSeal(
  target: RestoreTarget,
  snapshot: ReceivedSnapshot,
  keyring: Uint8Array,
): Promise<RestoreResult> {
  const { keys, skipSealCheck, pages, install } = snapshot;
  const { storage, barrier, seal, transactor, systemPrefix, role } = target;
  const { merged, unreadableCount } = await seal.manager.wrap.mergedWith(keys, pages);
  const unreadable =
    `No configured seal can decrypt ${String(unreadableCount)} of the snapshot's seal-wrapped values. Add the ` +
    `snapshot's seal block with disabled = "true", and restore again.`;
  if (unreadableCount > 0 && !skipSealCheck) throw badRequest(`${unreadable} To restore only the rest, ${SKIP}.`);
  const values = new Map(role);
  if (merged) values.set(WRAP_KEYS_KEY, merged);
  // The PGP-encrypted shares of the last rekey belong to the seal, though the system mount stores them.
  const backups = SHARE_BACKUP_KEYS.map((name) => systemPrefix + name);
  // Snapshots that failed since this one was saved would otherwise count towards `retain`, and displace it.
  const unverified = systemPrefix + UNVERIFIED_SNAPSHOTS;
  const folders = [unverified, LEFTOVERS_PREFIX];
  const inFolders = await Promise.all(folders.map(async (from) => storage.keys({ from, to: `${from}\u{10ffff}` })));
  for (const key of [...backups, ...inFolders.flat()]) {
    const value = await carriedOver(target, snapshot, key);
    if (value) values.set(key, new Uint8Array(value));
  }
  const isKept = (key: string): boolean =>
    isSiteLocal(key) || backups.includes(key) || folders.some((folder) => key.startsWith(folder));
  const isSameSeal = await hasSameSealKey(target, keys);
  const { doubt, newer, record } = await ancestryOf(target.comparison, snapshot);
  values.set(REPLACED_KEY, record);
  const restore = { snapshot, keyring, doubt, newer, systemPrefix };
  const resultOf = (undone: Omit<RestoreResult, 'isUsable'>): RestoreResult => {
    const isUsable = unreadableCount === 0;
    const warning = [isUsable ? !isSameSeal && SEAL_KEPT : unreadable, undone.warning].filter(Boolean).join(' ');
    return { ...undone, isUsable, warning };
  };
  if (!install) {
    for (const value of values.values()) wipe(value);
    return resultOf(await previewRestore(target.comparison, restore));
  }
  const undone = await carryOutRestore({ ...target.comparison, transactor }, restore, async (changes) => {
    for (const [key, value] of changes) if (value) values.set(key, value);
    const isRemoved = (key: string): boolean => changes.has(key) && changes.get(key) === undefined;
    const kept = await siteRecords(storage, barrier, keyring, values);
    await install(
      kept.filter(([key]) => !isRemoved(key)),
      (key) => isKept(key) || isRemoved(key),
    );
  });
  return resultOf(undone);
}

/** Reads a record that a restore carries over as it is. An exact rollback drops a damaged one. */
async function carriedOver(
  { barrier, comparison }: RestoreTarget,
  { repeatRevocations }: ReceivedSnapshot,
  key: string,
): Promise<Uint8Array | undefined> {
  try {
    return await barrier.get(key);
  } catch (error) {
    if (!isCorrupt(error)) throw error;
    if (repeatRevocations) throw comparisonFailure(error, key);
    comparison.log.warn('an exact rollback does not carry over a damaged record', { key });
    return undefined;
  }
}

async function hasSameSealKey({ storage, barrier }: RestoreTarget, keys: StoredKeys): Promise<boolean> {
  const stored = await storage.get(SEAL_KEY_COPY_KEY);
  const own = stored && (await barrier.openElsewhere(SEAL_KEY_COPY_KEY, stored));
  const other = keys.sealKeyCopy && barrier.decryptFrom(keys, SEAL_KEY_COPY_KEY, keys.sealKeyCopy);
  const isSame = own && other ? equalInConstantTime(own, other) : own === other;
  wipe(own);
  wipe(other);
  return isSame;
}

async function replacingSeal(
  { seal, role }: RestoreTarget,
  { keys, skipSealCheck, install }: ReceivedSnapshot,
): Promise<RestoreResult> {
  if (!keys.sealConfig) throw badRequest('the snapshot is not from an initialized cluster');
  const check = await seal.checkUnseal(decodeSealConfig(keys.sealConfig));
  if ('error' in check && !skipSealCheck)
    throw badRequest(
      `the snapshot was not restored, because the nodes could not unseal afterwards: ${check.error}. ` +
        `"operator raft snapshot inspect" names the key. To replace the data now and configure its seal later, ${SKIP}`,
    );
  // Replication ends: the role that the snapshot holds must not come back.
  await install?.(role.size > 0 ? [POSITION_KEY, SITE_KEY].map((key): StateRecord => [key, EMPTY]) : []);
  const sealed = role.size > 0 ? `${SEALED} Replication is disabled.` : SEALED;
  if ('plan' in check) return { isUsable: true, warning: `${sealed} ${TO_UNSEAL[check.plan]} ${NOT_COMPARED}` };
  return {
    isUsable: false,
    warning: `${sealed} The nodes cannot unseal: ${check.error}. "operator raft snapshot inspect" names the key. ${NOT_COMPARED}`,
  };
}
