/** Puts together the folder that an archive, a Debian package and an image are made of. */
import { createHash } from 'node:crypto';
import { chmodSync, cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { NODE_FILES } from '../node-runtime.mjs';
import { downloadLockedPackage } from '../npm-download.mjs';
import { isLicense, licensesOf } from './licenses.mjs';
import { manifestOf, packagesBeside, packagesWithNeeds, packagesWithin, placeOf } from './packages.mjs';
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
      return isLicense(basename(path)) || !LEFT_OUT.test(inside);
    },
  });
}

/** @param {string} folder @returns {string} a short hash of the names and contents of all files below it */
function hashOfFiles(folder) {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const hash = createHash('sha256');
  for (const file of files.map(({ parentPath, name }) => join(parentPath, name)).sort()) {
    const contents = readFileSync(file);
    hash.update(`${relative(folder, file)}\0${contents.length}\0`).update(contents);
  }
  return hash.digest('hex').slice(0, 12);
}

/**
 * @param {{root: string, bundle: string, docs: string, metafile: object, platform: string, into: string, runtime?: import('./runtime.mjs').Runtime}} options
 *   `bundle`, `docs`: their folders; `into`: one that is there and empty; without `runtime`, the machine's Node runs it
 * @returns {{version: string}}
 */
export function stage({ root, bundle, docs, metafile, platform, into, runtime }) {
  const { version } = manifestOf(root);
  const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
  try {
    const { folders, missing } = packagesWithNeeds(packagesBeside(metafile), root, platform);
    for (const folder of folders) copyPackage(folder, join(into, placeOf(folder, root)), platform);
    const fetched = missing.map((specifier) => downloadLockedPackage(specifier, { root, scratch }));
    for (const folder of fetched)
      cpSync(folder, join(into, 'node_modules', manifestOf(folder).name), { recursive: true });

    for (const file of runtime ? NODE_FILES : [])
      cpSync(join(runtime.folder, file), join(into, 'node_modules/node', file), { dereference: true });
    if (runtime) chmodSync(join(into, 'node_modules/node/bin/node'), 0o755);

    cpSync(join(root, 'apps/cli/bin'), join(into, 'apps/cli/bin'), { recursive: true });
    cpSync(bundle, join(into, 'apps/cli/dist/bundle'), { recursive: true });
    cpSync(docs, join(into, 'apps/cli/dist/docs'), { recursive: true });
    cpSync(join(root, 'LICENSE'), join(into, 'LICENSE'));
    linkPrograms(PROGRAMS, into, () => 'apps/cli/bin/coffer');
    // Node reads it to see that the code is of modules.
    writeFileSync(join(into, 'package.json'), `${JSON.stringify({ name: 'coffer', version, type: 'module' })}\n`);
    const parts = [...folders, ...fetched, ...packagesWithin(metafile, root)];
    writeFileSync(join(into, 'THIRD_PARTY_LICENSES'), licensesOf(parts));
    const sbom = sbomOf({ version, runtime, folders: parts });
    writeFileSync(join(into, 'sbom.cdx.json'), `${JSON.stringify(sbom, null, 2)}\n`);
    // Two builds of one version can differ, for example in their Node.
    writeFileSync(join(into, 'apps/cli/dist/build-id'), `${version}-${hashOfFiles(into)}\n`);
    chmodSync(into, 0o755);
    return { version };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
