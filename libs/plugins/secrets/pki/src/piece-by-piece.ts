import { sleep } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountContext, StorageView } from '@coffer/sdk';
import { NameWalk } from './names/name-walk.ts';

/** Requests wait behind a piece, so it reads and writes no more records than this. */
export const RECORDS_AT_ONCE = 16;

/** A task has a minute. */
const AT_A_TIME_MS = 30_000;
/** It rests so many times as long as a piece took, but no longer than a second. */
const RESTS = 4;
const REST_MS_MAX = 1000;

/**
 * Does long work in transactions of its own: others have four fifths of the time.
 *
 * @param piece how long to wait for the next one, in milliseconds; undefined where all is done
 * @param goOn has another task do the rest
 */
export async function pieceByPiece(
  mount: MountContext,
  piece: (view: StorageView, walk: NameWalk) => Promise<number | undefined>,
  goOn: (view: StorageView, atMs: number) => MaybePromise<void>,
): Promise<void> {
  const endMs = mount.clock.monotonicMs() + AT_A_TIME_MS;
  const walk = new NameWalk(mount.view);
  for (;;) {
    const beganMs = mount.clock.monotonicMs();
    const pauseMs = await mount.transact((view) => piece(view, walk));
    if (pauseMs === undefined) return;
    const restMs = Math.min(RESTS * (mount.clock.monotonicMs() - beganMs), REST_MS_MAX);
    if (pauseMs === 0 && restMs >= 1) await sleep(mount.clock, restMs);
    if (pauseMs === 0 && mount.clock.monotonicMs() < endMs) continue;
    return mount.transact((view) => goOn(view, mount.clock.nowMs() + pauseMs));
  }
}
