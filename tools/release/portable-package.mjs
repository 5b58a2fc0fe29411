/** The npm tarball for all platforms: a release without Node, with every prebuilt bcrypt and LevelDB. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { manifestOf } from './packages.mjs';

const BYTES_MAX = 20_000_000;
/** npm would prune a `node_modules` at the top of the package. */
const CONTENTS = 'package/lib';

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'));
const writeJson = (file, value) => writeFileSync(file, `${JSON.stringify(value, null, 2)}\n`);

/**
 * Adds the release of one platform. Each brings its build of koffi, which only syslog, systemd and PKCS#11 need.
 *
 * @param {{staged: string, scratch: string}} folders
 */
export function addToPortablePackage({ staged, scratch }) {
  const filter = (path) => path !== join(staged, 'node_modules/node');
  for (const name of ['apps', 'node_modules', 'package.json'])
    cpSync(join(staged, name), join(scratch, CONTENTS, name), { recursive: true, filter });
  for (const name of ['LICENSE', 'THIRD_PARTY_LICENSES']) cpSync(join(staged, name), join(scratch, 'package', name));

  const file = join(scratch, 'package/sbom.cdx.json');
  const sbom = readJson(join(staged, 'sbom.cdx.json'));
  const all = [...(existsSync(file) ? readJson(file).components : []), ...sbom.components];
  const packages = new Map(all.filter(({ purl }) => purl.startsWith('pkg:npm/')).map((one) => [one.purl, one]));
  writeJson(file, { ...sbom, components: [...packages.values()] });
}

/**
 * @param {{root: string, scratch: string, into: string, tarFlags: string[]}} options
 * @returns {string} the tarball
 * @throws {Error} if it has 20 MB or more
 */
export function packPortablePackage({ root, scratch, into, tarFlags }) {
  const contents = join(scratch, CONTENTS);
  for (const folder of globSync('node_modules/**/prebuilds', { cwd: contents }))
    for (const build of globSync(`${folder}/{linux,darwin,win32}-*64`, { cwd: root }))
      cpSync(join(root, build), join(contents, build), { recursive: true });

  const { name, version, description, license } = manifestOf(root);
  const bin = { coffer: 'lib/apps/cli/bin/coffer.cjs' };
  const manifest = { name, version, description, license, bin, engines: { node: '>=26.15' } };
  writeJson(join(scratch, 'package/package.json'), manifest);

  const tarball = join(into, `${name}-${version}.tgz`);
  execFileSync('tar', [...tarFlags, '--use-compress-program=gzip -n', '-cf', tarball, '-C', scratch, 'package']);
  const { size } = statSync(tarball);
  if (size < BYTES_MAX) return tarball;
  rmSync(tarball);
  throw new Error(`the npm tarball has ${size} bytes: it must stay under ${BYTES_MAX}`);
}
