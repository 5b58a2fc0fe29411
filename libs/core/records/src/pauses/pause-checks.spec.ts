import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const LIBS = join(import.meta.dirname, '../../../..');

/** Each way to look at one reason, with the files that may: they store, begin, end or report that reason. */
const RULES: readonly (readonly [check: RegExp, allowed?: RegExp])[] = [
  [/\.(hasPause|isDrill(\?\.)?)\(/],
  [/\bisClockHeld\b|trust\??\.isHeld/, /^node\/src\/clock\//],
  [/\.heldFor\b/, /\/(import-hold|mount-service)\.ts/],
  [/records(\(\))?\.isHeld|site\??\.isDrill/, /\/(write-waits|node-replication|coffer-node|restore-hold\.path)\.ts/],
  [/\bisInEffect\(/, /(\.conditions|\/(primary\.path|secondary\.path|resume-file|webhook-service|mount-tasks))\.ts/],
];

it('no work checks a reason to pause by itself: it asks pauseOf for its kind', () => {
  const files = globSync('{core/*,node,plugins/*/*}/src/**/*.ts', { cwd: LIBS }).filter(
    (file) => !/\.(spec|fixture)\.ts$|^core\/records\/src\/pauses\//.test(file),
  );
  const checks = files.flatMap((file) => {
    const source = readFileSync(join(LIBS, file), 'utf8').replaceAll(/^\s*(\/[/*]|\*).*/gm, '');
    return RULES.flatMap(([check, allowed]) =>
      !allowed?.test(file) && check.test(source) ? `${file}: ${check.source}` : [],
    );
  });
  expect(files).toContain('core/leases/src/lease-service.ts');
  expect(checks).toEqual([]);
});
