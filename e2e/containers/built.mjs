/** The release of this checkout and its image. Both are slow to build, so the tests of a run share them. */
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { node, root } from '../harness/program.mjs';

export const SET_UP_PODMAN = join(import.meta.dirname, 'set-up-podman.sh');

const OVERLAYFS = 0x794c7630;

let shared = process.env.COFFER_TEST_SHARED;

/** The folder that `npm test` gives to all its tasks; a test that runs by itself has its own. */
export function sharedFolder() {
  if (shared === undefined) {
    shared = mkdtempSync(join(tmpdir(), 'coffer-built-'));
    process.on('exit', () => rmSync(shared, { recursive: true, force: true }));
  }
  return shared;
}

/** Runs a script in a new folder, unless another process did. @returns {Promise<string>} the folder */
async function made(name, script, ...args) {
  const folder = join(sharedFolder(), name);
  const once = `[ -e "$0.done" ] && exit\nrm -rf "$0"\nmkdir "$0"\ncd "$0"\n${script}\ntouch "$0.done"`;
  await promisify(execFile)('flock', [`${folder}.lock`, 'sh', '-ec', once, folder, ...args], { maxBuffer: 2 ** 26 });
  return folder;
}

const RELEASE = `openssl genpkey -algorithm ed25519 -out release.key
"$1" "$2" --out=. --level=1 --key=release.key --node-from=npm`;

/** @returns {Promise<string>} a folder with archive, Debian package, checksums, their signature and its key */
export const release = () => made('release', RELEASE, node, join(root, 'tools/release/release.mjs'));

/** @returns {Promise<string>} a folder with only the portable tarball */
export const portableRelease = () =>
  made('portable', '"$1" "$2" --out=. --portable', node, join(root, 'tools/release/release.mjs'));

const BUILD_IMAGE = join(import.meta.dirname, 'build-image.sh');

/** @returns {Promise<string>} podman's folder of images, with ours under its own name and the one that the document asks for */
export const images = async () => made('images', 'unshare --mount "$@"', BUILD_IMAGE, 'archive', await release());

/** @returns {Promise<string>} the same, built from source by all stages of the Dockerfile. It takes minutes */
export const imagesFromSource = () => made('images-from-source', 'unshare --mount "$@"', BUILD_IMAGE, 'source');

/**
 * The image, unpacked. All tests share `root`, so none may write to it.
 *
 * @returns {Promise<{root: string, uid: number, gid: number, entrypoint: string[], command: string[],
 *   environment: Record<string, string>, volumes: string[]}>}
 */
export async function imageFiles() {
  const folder = await images();
  const { config } = JSON.parse(readFileSync(join(folder, 'image.json'), 'utf8')).OCIv1;
  const [uid, gid] = config.User.split(':').map(Number);
  return {
    root: join(folder, 'rootfs'),
    uid,
    gid,
    entrypoint: config.Entrypoint,
    command: config.Cmd,
    environment: Object.fromEntries(config.Env.map((entry) => entry.split(/=(.*)/s, 2))),
    volumes: Object.keys(config.Volumes),
  };
}

/** @returns {string | undefined} what a machine that has sandboxes lacks for containers */
export function lackedForContainers() {
  const programs = ['podman', 'buildah', 'crun', 'podman-compose', 'mmdebstrap'];
  const missing = programs.filter((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0);
  if (missing.length > 0) return missing.join(', ');
  // The image store is an overlay itself.
  if (statfsSync(sharedFolder()).type === OVERLAYFS)
    return `a TMPDIR that is not on overlayfs: mount a volume at ${tmpdir()}`;
  const network = 'ip link add own type bridge && ip link add one type veth peer two && iptables -t nat -N own';
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  const { status, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', network], { encoding: 'utf8', env });
  return status === 0 ? undefined : `bridges and NAT in a network namespace (${stderr.trim()})`;
}
