import { decodeChanges, encodeChanges } from '../node/staged.codec.ts';
import type { Change } from '../node/staged.codec.ts';
import { parseStored, readGroup } from '../node/feed.codec.ts';
import type { RawGroup } from '../node/feed.codec.ts';
import type { FedGroup, Group } from '../remote-store.ts';

/** A group as it is kept: what the feed tells of it, and what it changes. */
export interface StoredGroup {
  readonly fed: FedGroup;
  readonly changes: readonly Change[];
  /** Id of the group that it follows; '' where its writer knew none. */
  readonly before: string;
}

/** As bytes: the length of the first part (4 bytes, big endian), what the feed tells in JSON, the changes. */
export function encodeGroup({ id, after, batches, changes }: Group, before: string): Buffer {
  const fed = Buffer.from(JSON.stringify({ id, before, first: after + 1, batches }));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(fed.length);
  return Buffer.concat([length, fed, encodeChanges([...changes])]);
}

/** Others may have written to it. @returns undefined for what no node can have written */
export function decodeGroup(bytes: Buffer): StoredGroup | undefined {
  if (bytes.length < 4) return undefined;
  const end = 4 + bytes.readUInt32BE(0);
  const raw = parseStored(bytes.subarray(4, end)) ?? {};
  const { id, first, batches, before } = raw as Partial<RawGroup & { readonly before: unknown }>;
  const last = typeof first === 'number' && Array.isArray(batches) ? first + batches.length - 1 : 0;
  const fed = readGroup({ id, first, last, batches });
  const changes = readChanges(bytes.subarray(end));
  return fed.batches && changes && typeof before === 'string' ? { fed, changes, before } : undefined;
}

export function readChanges(bytes: Buffer): readonly Change[] | undefined {
  try {
    return decodeChanges(bytes);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
