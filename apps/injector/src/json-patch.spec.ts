import { InjectionError } from './annotations.ts';
import { patched } from './json-patch.ts';
import type { PatchOperation } from './json-patch.ts';

const DOCUMENT = { a: { 'b/c': 1 }, list: [1, 2, 3] };

/** Examples of RFC 6902, appendix A, on one document. */
it.each<[PatchOperation, unknown]>([
  [
    { op: 'add', path: '/x', value: { y: 1 } },
    { ...DOCUMENT, x: { y: 1 } },
  ],
  [
    { op: 'add', path: '/list/1', value: 9 },
    { ...DOCUMENT, list: [1, 9, 2, 3] },
  ],
  [
    { op: 'add', path: '/list/-', value: 9 },
    { ...DOCUMENT, list: [1, 2, 3, 9] },
  ],
  [
    { op: 'remove', path: '/list/0' },
    { ...DOCUMENT, list: [2, 3] },
  ],
  [
    { op: 'replace', path: '/a/b~1c', value: 2 },
    { ...DOCUMENT, a: { 'b/c': 2 } },
  ],
  [
    { op: 'move', from: '/a/b~1c', path: '/z' },
    { a: {}, list: [1, 2, 3], z: 1 },
  ],
  [
    { op: 'copy', from: '/a', path: '/z' },
    { ...DOCUMENT, z: { 'b/c': 1 } },
  ],
  [{ op: 'test', path: '/a', value: { 'b/c': 1 } }, DOCUMENT],
])('%j', (operation, expected) => {
  expect(patched(DOCUMENT, [operation])).toEqual(expected);
  expect(DOCUMENT).toEqual({ a: { 'b/c': 1 }, list: [1, 2, 3] });
});

it.each<[PatchOperation]>([
  [{ op: 'remove', path: '/none' }],
  [{ op: 'replace', path: '/list/7', value: 1 }],
  [{ op: 'add', path: '/none/x', value: 1 }],
  [{ op: 'add', path: '/list/7', value: 1 }],
  [{ op: 'test', path: '/a', value: 2 }],
  [{ op: 'grow', path: '/a' }],
  [{ op: 'remove', path: '/constructor' }],
  [{ op: 'add', path: '/toString/x', value: 1 }],
  [{ op: 'replace', path: '/list/x', value: 1 }],
  [{ op: 'copy', from: '/a', path: '/list/7' }],
])('refuses %j', (operation) => {
  expect(() => patched(DOCUMENT, [operation])).toThrow(InjectionError);
});

it('makes no member of a prototype', () => {
  patched(DOCUMENT, [{ op: 'add', path: '/__proto__', value: { polluted: true } }]);
  expect('polluted' in {}).toBe(false);
});

it('copies no list into itself without end', () => {
  const doubling = { op: 'copy', from: '/list', path: '/list/-' };
  // 14 make 130 KB, 40 would make terabytes.
  expect(JSON.stringify(patched(DOCUMENT, Array<PatchOperation>(14).fill(doubling))).length).toBeLessThan(200_000);
  expect(() => patched(DOCUMENT, Array<PatchOperation>(20).fill(doubling))).toThrow(
    'JSON patch: /list/-: expected copies of at most 262144 characters together',
  );
});

it('takes so many operations', () => {
  const test = { op: 'test', path: '/list/0', value: 1 };
  expect(patched(DOCUMENT, Array<PatchOperation>(1000).fill(test))).toEqual(DOCUMENT);
  expect(() => patched(DOCUMENT, Array<PatchOperation>(1001).fill(test))).toThrow(
    'JSON patch: expected at most 1000 operations, got 1001',
  );
});

it.each([
  'null',
  '7',
  '{"op":"add","path":"/x"}',
  '{"op":"copy","path":"/x"}',
  '{"op":"add","path":["x"],"value":1}',
  '{"path":"/x"}',
])('refuses %s, which is no operation', (text) => {
  const operations = [JSON.parse(text) as PatchOperation];
  expect(() => patched(DOCUMENT, operations)).toThrow(InjectionError);
});
