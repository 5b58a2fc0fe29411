import type { NamespaceRef } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import type { Backend } from '@coffer/storage';
import { jest } from '@jest/globals';
import { RequestIndex } from './request-index.ts';

function world() {
  const backend: Backend = new InmemBackend();
  const scan = jest.spyOn(backend, 'keys').mockResolvedValue([]);
  const unsubscribe = jest.fn();
  const subscribe = jest.spyOn(backend, 'subscribe').mockReturnValue(unsubscribe);
  const namespaces = () => ({ within: (top: NamespaceRef) => ReadableStream.from([top]) });
  return { index: new RequestIndex({ backend, namespaces }, 'held/'), scan, subscribe, unsubscribe };
}

it.each([
  ['a restore', { keys: [], everything: true as const }],
  ['many changes', { keys: Array<string>(100_001).fill('held/b') }],
])('follows changes, and scans again after %s', async (_, batch) => {
  const { index, scan, subscribe, unsubscribe } = world();
  await index.keys();
  const apply = subscribe.mock.lastCall?.[0];
  apply?.({ index: 1, keys: ['ns/abcdef/held/a', 'other/a'] });
  expect([...(await index.keys())]).toEqual(['ns/abcdef/held/a']);
  apply?.({ index: 2, ...batch });
  expect(unsubscribe).toHaveBeenCalledTimes(1);
  scan.mockResolvedValueOnce(['held/c']);
  expect([...(await index.keys())]).toEqual(['held/c']);
});

it('scans again after a failed scan', async () => {
  const { index, scan } = world();
  scan.mockRejectedValueOnce(new Error('unavailable')).mockResolvedValueOnce(['held/a']);
  await expect(index.keys()).rejects.toThrow('unavailable');
  expect([...(await index.keys())]).toEqual(['held/a']);
});
