/* These fail after a release, until its author has followed "Moving the upgrade window" in the release guide. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_FORMATS } from '@coffer/core-records';
import { COFFER_VERSION, MIN_FORMAT, PREVIOUS_VERSION } from '@coffer/node/version';

const root = join(import.meta.dirname, '../../../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** A number as `sinceFormat`, in one of its rules, or in a constant for `SystemView.dataFormat`. */
const GATE = /(?:sinceFormat: \[?|\{\s*format: |const (?!MIN_|DATA_|FIRST_)\w+_FORMAT = )(\d+)\b/g;

it('the upgrade window begins with the previous release', () => {
  const releases = JSON.parse(read('releases.json')) as readonly { version: string; format: number }[];
  const previous = releases.findLast(({ version }) => version !== COFFER_VERSION);
  expect(previous).toMatchObject({ version: PREVIOUS_VERSION, format: MIN_FORMAT });
});

it('no feature has a format that all served data has', () => {
  expect(Object.entries<number>(FEATURE_FORMATS).filter(([, format]) => format <= MIN_FORMAT)).toEqual([]);
});

it('no route, field or engine is gated by such a format', () => {
  const sources = globSync(['libs/{core,features,plugins,node}/**/*.ts', 'apps/server/src/**/*.ts'], {
    cwd: root,
    exclude: ['**/dist', '**/node_modules', '**/*.spec.ts', '**/*.fixture.ts'],
  });
  const gates = sources.flatMap((file) =>
    [...read(file).matchAll(GATE)].map(([text, format]) => ({ file, text, format: Number(format) })),
  );
  expect(sources).toContain('libs/node/src/version.ts');
  expect(gates.filter(({ format }) => format <= MIN_FORMAT)).toEqual([]);
});
