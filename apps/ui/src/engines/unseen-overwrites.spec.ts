import { unseenOverwrites } from './unseen-overwrites.ts';

const STORED = { custom_metadata: { owner: 'ann' }, max_versions: 5, cas_required: false, policies: [] };

it('names the stored values that a write replaces unseen', () => {
  const body = { custom_metadata: { team: 'shop' }, max_versions: 5, cas_required: true, policies: ['a'], other: 1 };
  expect(unseenOverwrites(body, STORED, {})).toEqual(['custom_metadata']);
  expect(unseenOverwrites(body, STORED, { ...STORED, custom_metadata: { owner: 'bob' } })).toEqual(['custom_metadata']);
  expect(unseenOverwrites(body, STORED, STORED)).toEqual([]);
});
