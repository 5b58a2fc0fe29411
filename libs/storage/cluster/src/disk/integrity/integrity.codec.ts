import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter } from '@coffer/kernel';
import type { LogIndex, Term } from 'raft-ts';
import { corrupt } from '../corrupt.ts';
import type { Digest } from './digest.ts';

/** What the database holds after a batch. It is written with that batch. */
export interface IntegrityRecord {
  /** Counts the batches. A log index would not do, because Raft may truncate the log. */
  readonly batch: number;
  readonly state: Digest;
  /** Of what a restore in progress has brought. */
  readonly restore: Digest;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** A copy of the meta record. */
  readonly meta: Uint8Array;
  /** Checksums of the records of those names; 0 for one that does not exist. */
  readonly members: number;
  readonly identity: number;
}

const FORM = 1;

export function encodeIntegrity(record: IntegrityRecord): Uint8Array {
  const writer = new ByteWriter(128);
  writer.byte(FORM);
  writer.varint(record.batch);
  for (const { records, sum } of [record.state, record.restore]) {
    writer.varint(records);
    writer.uint32(sum);
  }
  writer.varint(record.lastIndex);
  writer.varint(record.lastTerm);
  writer.bytes(record.meta);
  writer.uint32(record.members);
  writer.uint32(record.identity);
  writer.uint32(crc32(writer.view()));
  return writer.view();
}

/** @throws StorageError `corrupt` */
export function decodeIntegrity(bytes: Uint8Array): IntegrityRecord {
  const reader = new ByteReader(bytes, corrupt('integrity record'));
  if (reader.byte() !== FORM) throw reader.damaged();
  const record = {
    batch: reader.varint(),
    state: { records: reader.varint(), sum: reader.uint32() },
    restore: { records: reader.varint(), sum: reader.uint32() },
    lastIndex: reader.varint(),
    lastTerm: reader.varint(),
    meta: reader.bytes(),
    members: reader.uint32(),
    identity: reader.uint32(),
  };
  const body = bytes.subarray(0, reader.offset);
  if (reader.uint32() !== crc32(body)) throw reader.damaged();
  reader.end();
  return record;
}
