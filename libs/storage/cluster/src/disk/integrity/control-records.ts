import { NOBODY } from 'raft-ts';
import { damagedDisk } from '../check-files.ts';
import { IDENTITY_KEY, INTEGRITY_KEY, MEMBERS_KEY, META_KEY } from '../disk-keys.ts';
import { decodeIdentity, type DiskIdentity } from '../identity.ts';
import { decodeMembers, NO_MEMBERS, type Members } from '../members.ts';
import { decodeMeta, EMPTY_META, type DiskMeta } from '../meta.codec.ts';
import { continueCrc } from './digest.ts';
import { decodeIntegrity, type IntegrityRecord } from './integrity.codec.ts';

/** All that a database holds beside log and states. */
export interface ControlRecords {
  readonly identity: DiskIdentity | undefined;
  readonly meta: DiskMeta;
  readonly members: Members;
  /** See `IntegrityRecord.batch`. */
  readonly batch: number;
  /** Undefined if the database is new, or was last written without digests. */
  readonly expected: IntegrityRecord | undefined;
}

/** See `IntegrityRecord.members`. */
export const controlChecksum = (bytes: Uint8Array | undefined): number => (bytes ? continueCrc(0, bytes) : 0);

/**
 * @param batchMin a batch that is known to have been synced
 * @throws StorageError `corrupt`; what `read` throws
 */
export function readControlRecords(read: (key: string) => Uint8Array | undefined, batchMin: number): ControlRecords {
  const [identity, metaBytes, members, integrity] = [IDENTITY_KEY, META_KEY, MEMBERS_KEY, INTEGRITY_KEY].map((key) =>
    read(key),
  );
  const record = integrity && decodeIntegrity(integrity);
  const batch = record?.batch ?? 0;
  if (batch < batchMin) {
    throw damagedDisk(`synced writes are missing: it ends at batch ${String(batch)} of ${String(batchMin)}`);
  }
  const meta = metaBytes ? decodeMeta(metaBytes) : EMPTY_META;
  const expected = record && !isLater(meta, decodeMeta(record.meta)) ? record : undefined;
  if (expected) {
    if (!metaBytes || Buffer.compare(metaBytes, expected.meta) !== 0) throw damagedDisk('the Raft vote was lost');
    if (controlChecksum(identity) !== expected.identity) throw damagedDisk('the node identity has changed');
    if (controlChecksum(members) !== expected.members) throw damagedDisk('the list of members has changed');
  }
  return {
    identity: identity && decodeIdentity(identity),
    meta,
    members: members ? decodeMembers(members) : NO_MEMBERS,
    batch,
    expected,
  };
}

/** Damage can bring back an earlier meta record. Only a program can write a later one, with a valid checksum. */
function isLater(meta: DiskMeta, recorded: DiskMeta): boolean {
  if ((['term', 'commit', 'applied', 'cut'] as const).some((field) => meta[field] > recorded[field])) return true;
  return meta.term === recorded.term && recorded.vote === NOBODY && meta.vote !== NOBODY;
}
