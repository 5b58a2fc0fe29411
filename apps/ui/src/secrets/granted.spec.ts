import { mayWriteIn } from './granted.ts';

const mount = { path: 'secret/', type: 'kv', description: '', options: { version: '2' } };
const may = (...capabilities: string[]): { capabilities: string[] } => ({ capabilities });

it.each([
  [{ root: true }, true],
  [{}, false],
  [{ glob_paths: { 'secret/+/shop/*': may('create') } }, true],
  [{ exact_paths: { secret: may('create') } }, false],
  [{ exact_paths: { 'secret/data/prod/x': may('update') } }, true],
  [{ glob_paths: { sec: may('create', 'list') } }, true],
  [{ exact_paths: { 'secret/data/prod/x': may('read') }, glob_paths: { 'kv/data/': may('update') } }, false],
])('judges by the rules %j whether something may be written in a store', (rules, expected) => {
  expect(mayWriteIn(mount, rules)).toBe(expected);
});
