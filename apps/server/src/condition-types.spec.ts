import { globSync, readFileSync } from 'node:fs';
import { CONDITION_TYPES } from './condition-types.ts';

it('gives each condition a code of its own', () => {
  const codes = CONDITION_TYPES.map(({ code }) => code);
  expect(codes).toEqual([...new Set(codes)]);
  expect(codes.filter((code) => !/^[a-z]+(-[a-z]+)*$/.test(code))).toEqual([]);
});

it('has a test for each condition that causes it, finds it and runs its remedy', () => {
  const tested = globSync('e2e/conditions/*.test.mjs').flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/^ *conditionTest\(\s*'([a-z-]+)'/gm)].map(([, code]) => code),
  );
  const codes = CONDITION_TYPES.filter(({ severity }) => severity !== 'advice').map(({ code }) => code);
  expect([...new Set(tested)].sort()).toEqual(codes.sort());
});
