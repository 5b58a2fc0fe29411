import type { LevelDisk } from '../../disk/level-disk.ts';
import { LogStore } from '../../disk/log-store.ts';
import { encodeBatch, encodeRestore } from '../../disk/payload.codec.ts';
import { cutUpTo } from '../driver/log-limits.ts';
import { NO_SIZES } from './disk-sizes.ts';
import { RetainedLog } from './retained-log.ts';

const BATCH = encodeBatch([{ kind: 'put', key: 'a', value: new Uint8Array(1000) }]);

/** A log of one entry a chunk, which Raft alone would cut to ten. */
function logOf(entries: readonly Uint8Array[], diskFreeBytes = 2 ** 40) {
  const chunks = new Map<string, Uint8Array>();
  const batch = { put: chunks.set.bind(chunks), del: chunks.delete.bind(chunks) };
  const log = new LogStore((key) => chunks.get(key), 0, 0);
  for (const [at, data] of entries.entries())
    log.append([{ kind: 'data', index: at + 1, term: 1 + Math.floor(at / 10), data }], batch);
  const disk = { log, applied: entries.length } as LevelDisk;
  const retained = new RetainedLog(
    () => disk,
    () => ({ ...NO_SIZES, diskFreeBytes }),
  );
  const limits = { entriesMax: 10, bytesMax: 1 << 20, retention: () => retained.retention() };
  const cut = (): number => {
    log.cutFront(cutUpTo(disk, limits, () => Infinity) ?? 0, batch);
    return log.cut;
  };
  return { retained, cut };
}

const hundred = Array.from({ length: 100 }, () => BATCH);

describe('a retained log', () => {
  it('keeps what follows an index, until that is released', () => {
    const { retained, cut } = logOf(hundred);
    retained.retain({ after: 20, bytesMax: 1 << 20 });
    expect(cut()).toBe(20);
    expect(retained.read(20, 22, 1 << 20)?.map(({ index, ops }) => [index, ops.length])).toEqual([
      [21, 1],
      [22, 1],
    ]);
    expect(retained.read(19, 22, 1 << 20)).toBeUndefined();
    retained.retain(undefined);
    expect(cut()).toBeGreaterThanOrEqual(90);
  });

  it.each([
    ['its limit', 50_000, 2 ** 40],
    ['a quarter of the space on a disk that is nearly full', 1 << 30, 100_000],
  ])('is cut at %s', (_, bytesMax, freeBytes) => {
    const { retained, cut } = logOf(hundred, freeBytes);
    retained.retain({ after: 0, bytesMax });
    cut();
    expect(retained.bytesAfter(0)).toBeGreaterThan(40_000);
    expect(retained.bytesAfter(0)).toBeLessThanOrEqual(51_000);
  });

  it('finds the end of a term', () => {
    const { retained } = logOf(hundred);
    expect([3, 99].map((term) => retained.endOfTerm(term))).toEqual([30, 100]);
  });

  it('is not read across a restore', () => {
    const { retained } = logOf([BATCH, encodeRestore({ kind: 'switch', attempt: 1, sequence: 0 }), BATCH]);
    expect([retained.read(0, 3, 1 << 20), retained.read(2, 3, 1 << 20)?.length]).toEqual([undefined, 1]);
  });
});
