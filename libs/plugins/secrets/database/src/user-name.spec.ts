import { systemClock, systemRandom } from '@coffer/kernel';
import { newUserName } from './user-name.ts';

const nameOf = (displayName: string): string =>
  newUserName(
    {
      pluginName: 'postgresql-database-plugin',
      verifies: true,
      allowedRoles: [],
      rotationStatements: [],
      passwordPolicy: '',
      skipImportRotation: false,
      details: { username_template: '{{.DisplayName}}' },
      rotationIsDisabled: false,
    },
    { DisplayName: displayName, RoleName: 'app' },
    { clock: systemClock, random: systemRandom },
  );

describe('names of users', () => {
  it('are cut to what the database takes', () => {
    expect(nameOf('é'.repeat(5000))).toBe('é'.repeat(31));
  });

  it('have no characters of four bytes, for which MySQL cannot even look', () => {
    expect(nameOf('ann\u{1f600}日本')).toBe('ann_日本');
  });

  it('are not made of texts without end', () => {
    expect(() => nameOf('a'.repeat(20_000))).toThrow('username_template: expected at most 10000 characters');
  });
});
