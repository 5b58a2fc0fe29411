import { COFFER_VERSION } from '@coffer/kernel';
import { versionOptions } from './reported-version.ts';

it("keeps Coffer's own version where released clients look for it", () => {
  expect(versionOptions(undefined, {})).toEqual({});
  expect(versionOptions('1.21.0+ent', {}).reportedVersion?.community).toBe(`1.21.0+coffer.${COFFER_VERSION}.ent`);
});

it("overrides the cluster's edition only if a version is configured", () => {
  expect(versionOptions('1.21.0', {}).reportedVersion?.enterprise).toBe(`1.21.0+coffer.${COFFER_VERSION}`);
  const { reportedVersion } = versionOptions(undefined, { COFFER_HYPHENATED_VERSION: 'true' });
  expect([reportedVersion?.community.endsWith('-ent'), reportedVersion?.enterprise.endsWith('-ent')]).toEqual([
    false,
    true,
  ]);
});

it('prefers the environment, and can hyphenate', () => {
  const env = { COFFER_REPORTED_VERSION: '1.19.2', COFFER_HYPHENATED_VERSION: 'true' };
  expect(versionOptions('1.21.0+ent', env).reportedVersion?.enterprise).toMatch(/^1\.19\.2\+coffer(-\d+){3}$/);
});

it.each(['ent', '1.21', '1.21.0+"'])('rejects %s', (version) => {
  expect(() => versionOptions(version, {})).toThrow(/reported_version.*expected a version/);
});
