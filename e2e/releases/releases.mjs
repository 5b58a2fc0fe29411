/** The releases of `releases.json`, and their programs. A release is identified by its commit: two share a version. */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const root = join(import.meta.dirname, '../..');
const cache = join(root, 'node_modules/.cache/releases');

/** @type {{version: string, commit: string, format: number, id: string}[]} oldest first; `id` is the short commit */
export const releases = JSON.parse(readFileSync(join(root, 'releases.json'), 'utf8')).map((release) => ({
  ...release,
  id: release.commit.slice(0, 8),
}));

export const latestRelease = releases.at(-1);

/** @param {string} commit a hash, or its beginning */
export function releaseOf(commit) {
  const found = releases.filter((release) => release.commit.startsWith(commit));
  if (found.length === 1) return found[0];
  throw new Error(`"${commit}" is not one of the commits in releases.json: ${releases.map(({ id }) => id).join(', ')}`);
}

function requireHistory({ id, commit, version }) {
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{tree}`], { cwd: root }).status === 0) return;
  throw new Error(
    `release ${version} is built from commit ${id}, which this checkout lacks: use a git clone, and run "git fetch --unshallow" in a shallow one`,
  );
}

/** Writes the files of a release below `paths`, or all of them, into an existing directory. */
export function extract(release, directory, paths = []) {
  requireHistory(release);
  const input = execFileSync('git', ['archive', release.commit, ...paths], { cwd: root, maxBuffer: Infinity });
  execFileSync('tar', ['-x', '-C', directory], { input });
}

/** Builds the release at first use. @returns {Promise<string>} the path of its `coffer` */
export async function programOf(release, { sourceMaps = false } = {}) {
  const flags = sourceMaps ? ['--source-maps'] : [];
  const directory = join(cache, release.commit + flags.join(''));
  if (!existsSync(directory)) {
    requireHistory(release);
    mkdirSync(cache, { recursive: true });
    const build = [process.execPath, join(import.meta.dirname, 'build.mjs'), release.commit, directory, ...flags];
    await promisify(execFile)('flock', [`${directory}.lock`, ...build], { maxBuffer: Infinity });
  }
  return join(directory, 'apps/cli/bin/coffer');
}

/** @returns {Promise<string[]>} the `command` of a cluster, a node or a development server that runs the release */
export const serverCommandOf = async (release) => [await programOf(release), 'server'];

/** Options for a cluster with released nodes, whose default election timeout of 300 ms is too short for a busy machine. */
export const RELEASE_TIMING = { storageLines: () => '  performance_multiplier = 5\n' };
