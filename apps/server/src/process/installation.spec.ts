import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programIn, restartFindings } from './installation.ts';

describe('the condition restart-required', () => {
  let home: string;
  beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'coffer-installation-'))));
  afterEach(() => rmSync(home, { recursive: true }));

  function install(name: string, build?: string): string {
    const directory = join(home, name);
    for (const part of ['bin', 'dist']) mkdirSync(join(directory, 'apps/cli', part), { recursive: true });
    writeFileSync(join(directory, 'apps/cli/bin/coffer'), '');
    if (build) writeFileSync(join(directory, 'apps/cli/dist/build-id'), `${build}\n`);
    return directory;
  }
  function link(name: string): string {
    rmSync(join(home, 'coffer'), { force: true });
    symlinkSync(join(name, 'apps/cli/bin/coffer'), join(home, 'coffer'));
    return join(home, 'coffer');
  }

  it('is active while the launcher leads to another build, to one without an ID, or nowhere', async () => {
    const running = programIn(install('a', '1-a'), link('a'));
    const found = (text: string) => [{ message: `The node runs build 1-a, but ${running.launcher} ${text}.` }];
    install('b', '1-b');
    install('copy', '1-a');
    install('older');
    for (const [target, expected] of [
      ['a', []],
      ['b', found('starts 1-b')],
      ['copy', []],
      ['older', found('is missing or starts an unknown build')],
      ['none', found('is missing or starts an unknown build')],
    ] as const) {
      link(target);
      expect(await restartFindings(running)).toEqual(expected);
    }
  });

  it('says that requests can fail after an upgrade in place, as by npm', async () => {
    install('npm');
    const running = programIn(install('npm/dist/package', '1-a'), link('npm'));
    expect(await restartFindings(running)).toEqual([]);
    install('npm/dist/package', '2-a');
    expect(await restartFindings(running)).toEqual([
      {
        message: expect.stringMatching(/starts 2-a\. Its files .* requests can fail/),
        remedy: expect.stringContaining('now'),
      },
    ]);
  });

  it('does not apply to a checkout', async () => {
    const running = programIn(install('checkout'));
    install('checkout/dist/package', '1-a');
    expect(await restartFindings(running)).toEqual([]);
  });
});
