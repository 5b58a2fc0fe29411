import { droppedVersionsText } from './dropped-versions.ts';
import type { Metadata } from './store.ts';

const withVersions = (count: number, limit: number) => ({
  current_version: count,
  max_versions: limit,
  versions: Object.fromEntries(
    Array.from({ length: count }, (_, at) => [at + 1, { destroyed: false }]),
  ) as Metadata['versions'],
});

it.each([
  [9, 0, 0, 'Nothing is lost.'],
  [10, 0, 0, 'version 1 is dropped'],
  [10, 0, 11, 'Nothing is lost.'],
  [4, 3, 2, 'versions 1, 2 are dropped'],
  [2, 5, undefined, 'Nothing is lost.'],
  [2, 0, undefined, 'If the secret has as many versions as its mount keeps, version 1 is dropped'],
])('says of %i versions with the limits %i and %s: %s', (count, own, mount, text) => {
  expect(droppedVersionsText(withVersions(count, own), mount)).toContain(text);
});
