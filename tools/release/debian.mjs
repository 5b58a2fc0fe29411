/** A Debian package: the program below /usr/lib, a unit for systemd, and a configuration to begin with. */
import { execFileSync } from 'node:child_process';
import { cpSync, linkSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { OWN_PROGRAMS, linkPrograms } from './programs.mjs';

const ARCHITECTURES = { 'linux-x64': 'amd64', 'linux-arm64': 'arm64' };

export const isDebians = (platform) => platform in ARCHITECTURES;

const control = (version, platform) => `Package: coffer
Version: ${version}
Architecture: ${ARCHITECTURES[platform]}
Maintainer: Coffer <maintainers@coffer.invalid>
Section: admin
Priority: optional
Depends: libatomic1, libc6 (>= 2.28), libstdc++6, passwd, procps
Description: secrets service compatible with the HashiCorp Vault API
 Stores, issues and rotates secrets, on one node or in a replicated cluster.
`;

const LAUNCHER = 'apps/cli/bin/coffer';
const NODE = 'node_modules/node/bin/node';

/**
 * The program has a directory of its own, which manage-builds copies. Links provide the paths of the archive's layout.
 *
 * @param {string} staged
 * @param {string} home the package's /usr/lib/coffer
 */
function addProgram(staged, home) {
  cpSync(staged, join(home, 'program'), { recursive: true, verbatimSymlinks: true });
  for (const entry of readdirSync(staged, { withFileTypes: true }).filter((each) => !each.isDirectory()))
    symlinkSync(`program/${entry.isSymbolicLink() ? LAUNCHER : entry.name}`, join(home, entry.name));
  mkdirSync(join(home, 'apps/cli/bin'), { recursive: true });
  symlinkSync(`../../../program/${LAUNCHER}`, join(home, LAUNCHER));
  // With a hard link, `setcap` on this path applies to the Node that runs.
  mkdirSync(dirname(join(home, NODE)), { recursive: true });
  linkSync(join(home, 'program', NODE), join(home, NODE));
}

/**
 * @param {{root: string, staged: string, version: string, platform: string, into: string}} options `staged` by stage.mjs
 * @returns {string} the package's file
 */
export function makeDebianPackage({ root, staged, version, platform, into, level }) {
  const tree = mkdtempSync(join(tmpdir(), 'coffer-debian-'));
  try {
    const deploy = join(root, 'deploy/debian');
    for (const folder of ['DEBIAN', 'usr/bin', 'usr/lib/systemd/system', 'etc/coffer'])
      mkdirSync(join(tree, folder), { recursive: true });
    addProgram(staged, join(tree, 'usr/lib/coffer'));
    cpSync(join(deploy, 'manage-builds'), join(tree, 'usr/lib/coffer/manage-builds'));
    linkPrograms(OWN_PROGRAMS, join(tree, 'usr/bin'), (name) => `../lib/coffer/${name}`);
    for (const unit of ['coffer.service', 'coffer-cleanup.service'])
      cpSync(join(root, 'deploy/systemd', unit), join(tree, 'usr/lib/systemd/system', unit));
    cpSync(join(deploy, 'coffer.hcl'), join(tree, 'etc/coffer/coffer.hcl'));
    cpSync(join(root, 'LICENSE'), join(tree, 'usr/share/doc/coffer/copyright'));
    writeFileSync(join(tree, 'DEBIAN/control'), control(version, platform));
    writeFileSync(join(tree, 'DEBIAN/conffiles'), '/etc/coffer/coffer.hcl\n');
    for (const script of ['postinst', 'prerm', 'postrm']) cpSync(join(deploy, script), join(tree, 'DEBIAN', script));
    execFileSync('chmod', ['-R', 'u=rwX,go=rX', tree]);
    const file = join(into, `coffer_${version}_${ARCHITECTURES[platform]}.deb`);
    execFileSync('dpkg-deb', ['--root-owner-group', '-Zgzip', `-z${level}`, '--build', tree, file]);
    return file;
  } finally {
    rmSync(tree, { recursive: true });
  }
}
