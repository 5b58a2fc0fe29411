/** Debian 13's OpenSSL FIPS provider, unpacked once into the cache. It loads on Debian 12 too. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, mkdtempSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../harness/program.mjs';

/** @returns {string} the directory of fips.so */
export function fipsModules() {
  const folder = join(root, 'node_modules/.cache/openssl-fips');
  if (!existsSync(folder)) {
    mkdirSync(dirname(folder), { recursive: true });
    const partial = mkdtempSync(`${folder}-`);
    execFileSync('mmdebstrap', ['--quiet', '--variant=extract', '--include=openssl-provider-fips', 'trixie', partial]);
    renameSync(partial, folder);
  }
  return dirname(globSync(join(folder, 'usr/lib/*/ossl-modules/fips.so'))[0]);
}
