import { platformWarning } from './platform-warning.ts';

const env = { MALLOC_PERTURB_: '255' };
const glibc = (): string => '7f00-7f01 r-xp 0 08:01 7 /usr/lib/x86_64-linux-gnu/libc.so.6\n';
const musl = (): string => '7f00-7f01 r-xp 0 08:01 7 /lib/ld-musl-aarch64.so.1\n';

describe('platformWarning', () => {
  it('is silent on Linux with glibc', () => {
    expect(platformWarning({ platform: 'linux', env }, glibc)).toBeUndefined();
  });

  it('names other platforms', () => {
    expect(platformWarning({ platform: 'linux', env }, musl)).toContain('on musl');
    expect(platformWarning({ platform: 'darwin', env })).toContain('on macOS');
    expect(platformWarning({ platform: 'win32', env })).toContain('on Windows');
  });

  it('warns after a start without the launcher', () => {
    expect(platformWarning({ platform: 'linux', env: {} }, glibc)).toContain('set MALLOC_PERTURB_');
  });
});
