import type { MountContext, StorageView } from '@coffer/sdk';
import { pieceByPiece } from './piece-by-piece.ts';

it('leaves others four times as long as each piece took, and a second at most', async () => {
  let nowMs = 0;
  const rests: number[] = [];
  const clock = {
    monotonicMs: () => nowMs,
    after: (ms: number, then: () => void) => {
      rests.push(ms);
      nowMs += ms;
      queueMicrotask(then);
      return () => undefined;
    },
  };
  const transact = (body: (view: StorageView) => unknown) => body({} as StorageView);
  const takesMs = [5, 0, 700, 3];
  const piece = (): Promise<number | undefined> => {
    nowMs += takesMs.shift() ?? 0;
    return Promise.resolve(takesMs.length > 0 ? 0 : undefined);
  };
  await pieceByPiece({ clock, transact } as unknown as MountContext, piece, () => undefined);
  expect(rests).toEqual([20, 1000]);
});
