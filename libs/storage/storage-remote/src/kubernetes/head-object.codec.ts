import { UUID } from '@coffer/kernel';
import { parseStored } from '../node/feed.codec.ts';
import { storedCount } from '../node/stored-count.ts';
import type { Head } from '../remote-store.ts';
import type { KubernetesObject } from './kubernetes-client.ts';

/** What the objects look like; another number is another program's, or a later one's. */
export const FORMAT = 1;
const PARTS_MAX = 100_000;

/** A Secret as it is written and read: values in base64. */
export interface SecretObject extends KubernetesObject {
  readonly type?: string;
  readonly data?: Readonly<Record<string, string>>;
}

/** Bytes that are kept in objects of their own, since one takes a mebibyte. */
export interface Parted {
  readonly id: string;
  readonly parts: number;
}

/** All values as they were after a group. */
export interface Snapshot extends Parted {
  readonly sequence: number;
  readonly index: number;
}

/** The one object that decides: groups take effect when they are written here. */
export interface StoredHead extends Head {
  /** Of the newest group; 0 before the first. */
  readonly sequence: number;
  /** Where that group is kept; undefined: beside this, in the same object. */
  readonly parted: Parted | undefined;
  readonly snapshot: Snapshot | undefined;
}

export interface ReadHead extends StoredHead {
  /** The newest group itself, unless it is parted. */
  readonly group: Buffer;
  readonly format: unknown;
  /** What the next write is compared with. */
  readonly resourceVersion: string;
  /** False where something in it cannot be: the next claim mends it. */
  readonly isSound: boolean;
}

export const encodeHead = (head: StoredHead): Buffer => Buffer.from(JSON.stringify({ format: FORMAT, ...head }));

export function readHead({ metadata, data = {} }: SecretObject): ReadHead {
  const raw = parseStored(Buffer.from(data['head'] ?? '', 'base64')) ?? {};
  const fields = raw as Readonly<Record<keyof StoredHead | 'format', unknown>>;
  const counts = [fields.epoch, fields.index, fields.sequence].map(storedCount);
  const [epoch = 0, index = 0, sequence = 0] = counts;
  const snapshot = readSnapshot(fields.snapshot);
  const parted = readParted(fields.parted);
  return {
    ...{ epoch, index, sequence, parted, snapshot },
    group: Buffer.from(data['group'] ?? '', 'base64'),
    format: fields.format,
    resourceVersion: metadata.resourceVersion ?? '',
    isSound:
      counts.every((count) => count !== undefined) && !fields.snapshot === !snapshot && !fields.parted === !parted,
  };
}

function readParted(raw: unknown): Parted | undefined {
  const { id, parts } = (raw ?? {}) as Partial<Record<keyof Parted, unknown>>;
  const count = storedCount(parts);
  return typeof id === 'string' && UUID.test(id) && count !== undefined && count <= PARTS_MAX
    ? { id, parts: count }
    : undefined;
}

function readSnapshot(raw: unknown): Snapshot | undefined {
  const { sequence, index } = (raw ?? {}) as Partial<Record<keyof Snapshot, unknown>>;
  const [parted, at, upTo] = [readParted(raw), storedCount(sequence), storedCount(index)];
  return parted && at !== undefined && upTo !== undefined ? { ...parted, sequence: at, index: upTo } : undefined;
}
