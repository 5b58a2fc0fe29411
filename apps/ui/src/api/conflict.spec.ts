import { assertUnchanged } from './conflict.ts';

const stored = { name: 'ops', policies: ['a'], metadata: { team: 'x', site: 'y' } };

it('accepts a new object, and one whose keys only come in another order', () => {
  expect(() => assertUnchanged(undefined, undefined)).not.toThrow();
  expect(() => assertUnchanged(stored, { ...stored, metadata: { site: 'y', team: 'x' } })).not.toThrow();
});

it('names the fields that were changed, added or removed', () => {
  expect(() => assertUnchanged(stored, { name: 'ops', policies: ['a', 'b'], disabled: true })).toThrow(
    'changed policies, metadata, disabled while',
  );
});

it('compares only the fields that the form edits', () => {
  expect(() => assertUnchanged(stored, { ...stored, policies: [] }, ['name', 'metadata'])).not.toThrow();
});

it('rejects an object that was created or deleted meanwhile', () => {
  expect(() => assertUnchanged(undefined, stored)).toThrow('already exists');
  expect(() => assertUnchanged(stored, undefined)).toThrow('deleted');
});
