import { readerSettings } from './reader-settings.ts';

it.each([
  [1, 4096, 65_536, 0, 0],
  [2, 4096, 65_536, 1, 2],
  [2, 512, 65_536, 1, 1],
  [2, 4096, 2048, 1, 1],
  [3, 4096, 65_536, 2, 2],
  [8, 4096, Infinity, 7, 7],
  [8, 1024, 65_536, 3, 3],
  [8, 200, 65_536, 0, 0],
  [8, 4096, 1024, 0, 0],
  [128, 65_536, 65_536, 15, 15],
])(
  '%i cores, %i MiB and %d descriptors have %i reader threads under reads, and %i under writes',
  (cores, mebibytes, descriptors, countForReads, count) => {
    const machine = { cores, memoryBytes: mebibytes * 2 ** 20, descriptors };
    expect(readerSettings(undefined, machine)).toEqual({ count, countForReads, isStanding: false });
  },
);
