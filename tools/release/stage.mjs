/** Puts together the folder that an archive, a Debian package and an image are made of. */
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NODE_VERSION, downloadNode } from '../node-runtime.mjs';
import { licensesOf } from './licenses.mjs';
import { manifestOf, packagesBeside, packagesWithNeeds, packagesWithin, placeOf } from './packages.mjs';
import { OWN_PLATFORM } from './platforms.mjs';
import { PROGRAMS, linkPrograms } from './programs.mjs';
import { sbomOf } from './sbom.mjs';

/** Nothing of these is read by the program. Folders such as `src` and `build` stay: some packages have code there. */
const LEFT_OUT =
  /\.(d\.[cm]?ts|map|ts|md|markdown|c|cc|cpp|h|hh|hpp)$|^\/(dist-types|deps|tests?|docs?|examples?|vendor)$/;
/** Folders of compiled parts are named for their platform, or for several: `darwin-x64+arm64`. */
const isOfPlatform = (name, platform) => {
  const [system, processors = ''] = platform.split('-');
  return (
    name.startsWith(`${system}-`) &&
    name
      .slice(system.length + 1)
      .split('+')
      .includes(processors)
  );
};

function copyPackage(from, to, platform) {
  cpSync(from, to, {
    recursive: true,
    dereference: true,
    filter: (path) => {
      const inside = path.slice(from.length);
      if (inside === '') return true;
      if (inside.includes('/node_modules')) return false;
      if (/^\/prebuilds\/[^/]+/.test(inside)) return isOfPlatform(inside.split('/')[2], platform);
      return !LEFT_OUT.test(inside);
    },
  });
}

/** Fetches a package for another platform from the registry that npm is set up with. @returns {string} its folder */
function fetchPackage(specifier, into) {
  const folder = mkdtempSync(join(into, 'fetched-'));
  const file = execFileSync('npm', ['pack', '--loglevel=error', specifier], { cwd: folder, encoding: 'utf8' }).trim();
  execFileSync('tar', ['-xzf', file], { cwd: folder });
  return join(folder, 'package');
}

/**
 * @param {{root: string, bundle: string, docs: string, metafile: object, platform: string, into: string, otherNode?: string}} options
 *   `bundle`, `docs`: their folders; `into`: one that is there and empty; `otherNode`: the version for macOS, or a platform that is not this machine's
 * @returns {{version: string}}
 */
export function stage({ root, bundle, docs, metafile, platform, into, otherNode }) {
  const { version } = manifestOf(root);
  const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
  try {
    const { folders, missing } = packagesWithNeeds(packagesBeside(metafile), root, platform);
    for (const folder of folders) copyPackage(folder, join(into, placeOf(folder, root)), platform);
    const fetched = missing.map((specifier) => fetchPackage(specifier, scratch));
    for (const folder of fetched)
      cpSync(folder, join(into, 'node_modules', manifestOf(folder).name), { recursive: true });

    // Never the machine's Node, which may need libraries that other machines lack.
    const nodeVersion = platform === OWN_PLATFORM && platform.startsWith('linux') ? undefined : otherNode;
    const program = downloadNode(root, platform, nodeVersion);
    mkdirSync(join(into, 'node_modules/node/bin'), { recursive: true });
    cpSync(program, join(into, 'node_modules/node/bin/node'));

    cpSync(join(root, 'apps/cli/bin'), join(into, 'apps/cli/bin'), { recursive: true });
    cpSync(bundle, join(into, 'apps/cli/dist/bundle'), { recursive: true });
    cpSync(docs, join(into, 'apps/cli/dist/docs'), { recursive: true });
    cpSync(join(root, 'LICENSE'), join(into, 'LICENSE'));
    linkPrograms(PROGRAMS, into, () => 'apps/cli/bin/coffer');
    // Node reads it to see that the code is of modules.
    writeFileSync(join(into, 'package.json'), `${JSON.stringify({ name: 'coffer', version, type: 'module' })}\n`);
    const bundled = packagesWithin(metafile, root);
    writeFileSync(join(into, 'THIRD_PARTY_LICENSES'), licensesOf(bundled));
    const parts = [...folders, ...fetched, ...bundled];
    const sbom = sbomOf({ version, nodeVersion: nodeVersion ?? NODE_VERSION, folders: parts });
    writeFileSync(join(into, 'sbom.cdx.json'), `${JSON.stringify(sbom, null, 2)}\n`);
    chmodSync(into, 0o755);
    return { version };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
