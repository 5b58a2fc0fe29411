import { createHash } from 'node:crypto';
import type { StateRecord, StateSnapshot } from '@coffer/cluster';
import { ByteWriter } from '@coffer/kernel';
import { isSiteLocal } from './records.ts';

type Pages = AsyncIterable<readonly StateRecord[]>;

/** The result of comparing both sites at one position. */
export interface Verification {
  readonly wal: number;
  /** This site's, in hex. */
  readonly hash: string;
  readonly isEqual: boolean;
}

/** The records of a state that are copied. */
export async function* copiedPages(pages: Pages): Pages {
  for await (const page of pages) {
    const copied = page.filter(([key]) => !isSiteLocal(key));
    if (copied.length > 0) yield copied;
  }
}

/** SHA-256 of the copied records, in hex. Closes the snapshot. */
export async function checksumOf(
  snapshot: Pick<StateSnapshot, 'pages' | 'close'>,
  signal: AbortSignal,
): Promise<string> {
  const hash = createHash('sha256');
  const writer = new ByteWriter(4096);
  try {
    for await (const page of copiedPages(snapshot.pages())) {
      signal.throwIfAborted();
      writer.reset();
      for (const [key, value] of page) {
        writer.text(key);
        writer.bytes(value);
      }
      hash.update(writer.view());
    }
  } finally {
    await snapshot.close();
  }
  return hash.digest('hex');
}
