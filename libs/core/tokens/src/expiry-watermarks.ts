import { encodeJson, parseFrozen } from '@coffer/core-records';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';

/*
 * The revocation of a batch token is deleted once the token has expired. A watermark keeps that token expired if the
 * clock is set back afterwards. Issue times cannot tell it from tokens that are issued after the correction, so each
 * token carries the generation of the newest watermark, and only later ones apply to it.
 */

const RECORD = 'sys/token/expiry-watermarks';

interface Watermark {
  readonly generation: number;
  readonly timeMs: number;
}

type Reader = Pick<Transaction, 'getParsed'>;

/** The oldest first. There are several only after the clock was set back. */
const parse = (bytes: Uint8Array): readonly Watermark[] => (parseFrozen(bytes) as { marks: Watermark[] }).marks;

/** What a new batch token carries; undefined before the first watermark. */
export const currentGeneration = async (reader: Reader): Promise<number | undefined> =>
  (await reader.getParsed(RECORD, parse))?.at(-1)?.generation;

/** Synchronous where the record is cached. */
export const isBelowWatermark = (
  reader: Reader,
  { expiresMs, generation = 0 }: { readonly expiresMs: number; readonly generation?: number | undefined },
): MaybePromise<boolean> =>
  whenReady(reader.getParsed<readonly Watermark[]>(RECORD, parse), (marks = []) =>
    marks.some((mark) => mark.generation > generation && mark.timeMs >= expiresMs),
  );

/**
 * Makes it final that the existing batch tokens which expire by `timeMs` have expired.
 *
 * @returns the new generation
 */
export async function raiseWatermark(tx: Transaction, timeMs: number): Promise<number> {
  const marks = (await tx.getParsed(RECORD, parse)) ?? [];
  // Not a plain counter, which a restore would take back behind that of existing tokens.
  const generation = Math.max(timeMs, (marks.at(-1)?.generation ?? 0) + 1);
  tx.put(RECORD, encodeJson({ marks: [...marks.filter((mark) => mark.timeMs > timeMs), { generation, timeMs }] }));
  return generation;
}
