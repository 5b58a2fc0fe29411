import type { FedGroup } from '../remote-store.ts';
import { storedCount } from './stored-count.ts';

/** The keys of batches as the feed keeps them: JSON, since keys are text. */
export function encodeKeys(batches: readonly (readonly string[])[]): Buffer {
  return Buffer.from(JSON.stringify(batches));
}

/** An entry of the feed, as a database returns it. */
export interface RawGroup {
  readonly id: unknown;
  readonly first: unknown;
  /** Index of its last batch: what the entry is found by. */
  readonly last: unknown;
  /** JSON, parsed. */
  readonly batches: unknown;
}

/** An entry that no node can have written has no batches: then everything is read anew. */
export function readGroup({ id, first, last, batches }: RawGroup): FedGroup {
  const [begin, end] = [storedCount(first) ?? 0, storedCount(last) ?? 0];
  const isSound = begin > 0 && Array.isArray(batches) && batches.length === end - begin + 1 && batches.every(isKeys);
  return {
    id: typeof id === 'string' ? id : '',
    first: isSound ? begin : end,
    batches: isSound ? (batches as string[][]) : undefined,
  };
}

/** @returns undefined for what is no JSON */
export function parseStored(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString());
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function isKeys(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((key) => typeof key === 'string');
}
