import { parseServerFlags } from './server-flags.ts';

describe('flags of a server', () => {
  it.each(['-exit-on-core-shutdown', '-combine-logs', '-dev-ha'])(
    'refuse %s, which nobody would heed, and say what to do',
    (flag) => {
      expect(() => parseServerFlags([flag], {})).toThrow(/^the flag -[a-z-]+ is not supported: ./);
    },
  );

  it('take -recovery, but not for a development server', () => {
    expect(parseServerFlags(['-recovery', '-config=x'], {}).recovery).toBe(true);
    expect(() => parseServerFlags(['-recovery', '-dev-tls'], {})).toThrow('-recovery cannot be used with -dev');
  });

  it('take the rotation of the log file, and name a flag whose value is wrong', () => {
    const given = ['-log-rotate-bytes=100', '-log-rotate-duration=1h', '-log-rotate-max-files=-1'];
    expect(parseServerFlags(given, {}).logRotation).toEqual({
      logRotateBytes: 100,
      logRotateSeconds: 3600,
      logRotateMaxFiles: -1,
    });
    expect(parseServerFlags([], {}).logRotation).toEqual({});
    for (const flag of ['-log-rotate-bytes', '-log-rotate-duration', '-log-rotate-max-files', '-dev-tls-san'])
      expect(() => parseServerFlags([`${flag}=-2 x`], {})).toThrow(`${flag}: expected`);
  });

  it('refuse what Vault does not know either', () => {
    expect(() => parseServerFlags(['-x'], {})).toThrow('flag provided but not defined: -x');
  });
});
