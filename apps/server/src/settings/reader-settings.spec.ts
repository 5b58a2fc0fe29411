import { readerSettings } from './reader-settings.ts';

it.each([
  [1, 4096, 65_536, 0],
  [2, 4096, 65_536, 1],
  [8, 4096, Infinity, 7],
  [8, 1024, 65_536, 3],
  [8, 200, 65_536, 0],
  [8, 4096, 1024, 0],
  [128, 65_536, 65_536, 15],
])('%i cores, %i MiB and %d descriptors have %i reader threads under load', (cores, mebibytes, descriptors, count) => {
  const machine = { cores, memoryBytes: mebibytes * 2 ** 20, descriptors };
  expect(readerSettings(undefined, machine)).toEqual({ count, isStanding: false });
});
