import { UsageGroups } from './usage-groups.ts';

const row = { fileId: 'one', key: '{"path":"a"}', count: 2, lastMs: 5 };

it('adds up pages and nodes, but counts a shared file once', () => {
  const groups = new UsageGroups();
  for (const node of ['n1', 'n2', 'n1']) groups.add(node, row);
  groups.add('n2', { ...row, fileId: 'two', lastMs: 3 });
  expect(groups.sorted()).toEqual([{ path: 'a', count: 6, lastMs: 5 }]);
});

it('counts the requests that it has no room for', () => {
  const groups = new UsageGroups();
  groups.add('n1', { ...row, key: ' '.repeat(2 ** 25) });
  expect([groups.sorted(), groups.omitted]).toEqual([[], 2]);
});
