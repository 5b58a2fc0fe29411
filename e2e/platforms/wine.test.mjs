import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isLong } from '../harness/long.mjs';
import { assertSmokePasses, tarball } from './run-smoke.mjs';
import { wineRuntime } from './runtimes.mjs';

/** Under Wine, npm takes minutes to unpack it. @returns {Promise<string>} the prefix */
async function unpack(prefix) {
  const folder = join(prefix, 'node_modules/coffer');
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xzf', await tarball(), '-C', folder, '--strip-components=1']);
  return prefix;
}

it('the portable package works on Node for Windows, under Wine', async (test) => {
  const { programs, node } = wineRuntime();
  const home = mkdtempSync(join(tmpdir(), 'coffer-wine-'));
  const env = {
    HOME: home,
    LANG: 'C.UTF-8',
    WINEDEBUG: '-all',
    // Wine would offer to download Mono and Gecko.
    WINEDLLOVERRIDES: 'mscoree,mshtml=',
    WINEPATH: `Z:${node.replaceAll('/', '\\')}`,
  };
  test.after(() => {
    for (const flag of ['--kill', '--wait']) spawnSync(join(programs, 'wineserver'), [flag], { env });
    rmSync(home, { recursive: true });
  });
  const source = isLong ? await tarball() : await unpack(join(home, 'npm prefix'));
  await assertSmokePasses([join(programs, 'wine64'), join(node, 'node.exe')], env, { drive: 'Z:', source });
});
