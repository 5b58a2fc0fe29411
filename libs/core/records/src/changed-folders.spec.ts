import { changedBelow, changedFolders } from './changed-folders.ts';

describe('the keys of an applied batch', () => {
  const keys = ['a/b/1', 'top', 'a/2', 'ab/3', 'a/b/4', 'a/'];

  it('are reduced to folders once', () => {
    expect(changedFolders(keys)).toEqual(['a/b/', '', 'a/', 'ab/']);
    expect(changedFolders(keys)).toBe(changedFolders(keys));
    expect(changedFolders(['c/1'])).toEqual(['c/']);
  });

  it('are found below a prefix at any depth', () => {
    expect(changedBelow(keys, 'a/')).toEqual(['a/b/1', 'a/2', 'a/b/4', 'a/']);
    expect(changedBelow(keys, 'b/')).toEqual([]);
  });
});
