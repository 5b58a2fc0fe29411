import { readerSettings } from './reader-settings.ts';

it.each([
  [1, 4096, 0],
  [2, 4096, 1],
  [8, 4096, 7],
  [8, 1024, 3],
  [8, 200, 0],
  [128, 65_536, 15],
])('%i cores and %i MiB have %i reader threads under load', (cores, mebibytes, count) => {
  expect(readerSettings(undefined, { cores, memoryBytes: mebibytes * 2 ** 20 })).toEqual({ count, isStanding: false });
});
