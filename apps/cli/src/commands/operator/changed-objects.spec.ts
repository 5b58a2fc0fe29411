import type { ChangedObject } from '@coffer/server/upgrade-check';
import { changedObjectsText, changesReport } from './changed-objects.ts';

const STRICTER: ChangedObject = {
  code: 'stricter',
  namespace: '',
  path: 'pki/roles/a',
  detail: '',
  needs_action: false,
  change: 'It is stricter',
  remedy: 'Allow it',
};
const STOPPED: ChangedObject = { ...STRICTER, code: 'stopped', namespace: 'team/', needs_action: true };
const UNKNOWN = { path: 'ssh/roles/', error: 'denied' };

describe('the report of changed objects', () => {
  it.each([
    ['passed', [], []],
    ['passed', [STRICTER], []],
    ['incomplete', [STRICTER], [UNKNOWN]],
    ['different', [STOPPED], [UNKNOWN]],
  ])('has the result %s (%#)', (result, objects, unknown) => {
    const report = changesReport({ changed_objects: objects, unknown });
    expect(report.result).toBe(result);
    expect(report.tables.flatMap(({ rows }) => rows)).toHaveLength(objects.length + unknown.length);
  });

  it('begins with all objects that need action, and shortens the other lists', () => {
    const text = changedObjectsText([
      ...Array<ChangedObject>(25).fill(STRICTER),
      ...Array<ChangedObject>(25).fill(STOPPED),
    ]);
    expect(text).toMatch(/^stopped \(needs action\): It is stricter\.\nRemedy: Allow it\./);
    expect(text.match(/^team\/ /gm)).toHaveLength(25);
    expect(text.match(/^root /gm)).toHaveLength(20);
    expect(text).toMatch(/and 5 more, which -format=json lists$/);
  });

  it("prints no control characters of an object's name", () => {
    expect(changedObjectsText([{ ...STRICTER, path: 'a\u001b[2Jb' }])).not.toContain('\u001b');
  });
});
