import { InmemBackend } from '@coffer/storage';
import { keyPages } from './key-pages.ts';

it('gives each key below a prefix once, also where those before are deleted on the way', async () => {
  const store = new InmemBackend();
  const keys = ['a/1', 'a/2', 'a/3', 'a/\u{10fff0}', 'a/~'];
  const put = (key: string) => ({ kind: 'put' as const, key, value: new Uint8Array() });
  await store.write({ epoch: 1, ops: ['a', ...keys, 'b/1'].map(put) });
  const pages: (readonly string[])[] = [];
  for await (const page of keyPages(store, 'a/', 2)) {
    pages.push(page);
    await store.write({ epoch: 1, ops: page.map((key) => ({ kind: 'delete', key })) });
  }
  expect(pages.map(({ length }) => length)).toEqual([2, 2, 1]);
  expect(pages.flat().toSorted()).toEqual(keys.toSorted());
  expect(store.keys({ from: '', to: '\u{10ffff}' })).toEqual(['a', 'b/1']);
});
