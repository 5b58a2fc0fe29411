import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = dirname(fileURLToPath(import.meta.url));

/** The files that each file imports, including types and lazy imports. */
const imports = new Map(
  globSync('**/*.{ts,tsx}', { cwd: SOURCE })
    .filter((file) => !file.includes('.spec.'))
    .map((file) => {
      const found = readFileSync(join(SOURCE, file), 'utf8').matchAll(/(?:from |import[ (])'(\.[^']*\.tsx?)'/g);
      return [file, [...found].map(([, target = '']) => join(dirname(file), target))];
    }),
);

const importsBetween = (from: RegExp, to: RegExp): readonly string[] =>
  [...imports]
    .filter(([file]) => from.test(file))
    .flatMap(([file, targets]) => targets.filter((target) => to.test(target)).map((target) => `${file} → ${target}`));

it('keeps the API layer free of the rest of the UI', () => {
  expect(imports.get('api/ask.ts')).toContain('api/call.ts');
  expect(importsBetween(/^api\//, /^(?!api\/|clock\.ts)/)).toEqual([]);
});

it('imports screens only from screens, the shell and the router', () => {
  expect(importsBetween(/^(?!screens\/|shell\/).*\//, /^screens\//)).toEqual([]);
});

it('has no import cycle', () => {
  const done = new Set<string>();
  const cycles: string[] = [];
  function visit(file: string, trail: readonly string[]): void {
    if (trail.includes(file)) cycles.push([...trail.slice(trail.indexOf(file)), file].join(' → '));
    if (done.has(file)) return;
    done.add(file);
    for (const target of imports.get(file) ?? []) visit(target, [...trail, file]);
  }
  for (const file of imports.keys()) visit(file, []);
  expect(cycles).toEqual([]);
});
