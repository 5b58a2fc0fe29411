/** The Node that a release contains: the official build, or one that the builder supplies. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_FILES, NODE_VERSION, downloadNode, isSupportedVersion } from '../node-runtime.mjs';

/**
 * @typedef {object} Runtime
 * @property {string} folder has `NODE_FILES`
 * @property {'download' | 'npm' | 'directory'} source
 * @property {string} version
 * @property {string | undefined} openssl its version, unless Node uses the system's library
 * @property {string} sha256 of the executable
 */

const OFFICIAL = 'https://nodejs.org/dist';

const ALTERNATIVES = `Check the version, or choose another source:
  npm run release -- --node-from=URL        a mirror of ${OFFICIAL}
  npm run release -- --node-from=DIRECTORY  your own Node, with bin/node and LICENSE
  npm run release -- --node-from=npm        a third party's repackaging, from npm's registry
For the image, pass --build-arg NODE_FROM=URL or --build-arg NODE_FROM=npm.`;

/** The magic number and CPU type of ELF and Mach-O headers, in hex. */
const HEADERS = {
  'linux-x64': /^7f454c46.{28}3e00/,
  'linux-arm64': /^7f454c46.{28}b700/,
  'darwin-x64': /^cffaedfe07000001/,
  'darwin-arm64': /^cffaedfe0c000001/,
};

/** @param {Buffer} bytes @returns {string} */
const sha256Of = (bytes) => createHash('sha256').update(bytes).digest('hex');

/** Unlike `fetch`, curl uses the machine's proxy and CAs. @param {string} url @returns {Buffer} */
function download(url) {
  const flags = ['-fsSL', '--proto-redir', '=https', '--connect-timeout', '20', '--speed-time', '60'];
  const { status, stdout, stderr, error } = spawnSync('curl', [...flags, url], { maxBuffer: 2 ** 29 });
  if (status === 0) return stdout;
  const withoutPassword = url.replace(/\/\/[^/]*@/, '//');
  throw new Error(`cannot download ${withoutPassword}: ${error?.message ?? String(stderr).trim()}\n${ALTERNATIVES}`);
}

/**
 * @param {{mirror: string, version: string, platform: string, checksums?: string, scratch: string}} options
 * @returns {string} the unpacked archive
 */
function downloadOfficial({ mirror, version, platform, checksums, scratch }) {
  if (mirror.startsWith('http:') && !checksums)
    throw new Error('--node-from: checksums over plain HTTP prove nothing; use https, or add --node-checksums=FILE');
  const base = `${mirror.replace(/\/$/, '')}/v${version}`;
  const name = `node-v${version}-${platform}`;
  const file = `${name}.tar.gz`;
  const lines = String(checksums ? readFileSync(checksums) : download(`${base}/SHASUMS256.txt`)).split(/\r?\n/);
  const expected = lines.map((line) => line.split(/ [ *]/)).find(([, listed]) => listed === file)?.[0];
  if (!expected) throw new Error(`${checksums ?? 'SHASUMS256.txt'} has no checksum for ${file}`);
  const input = download(`${base}/${file}`);
  const actual = sha256Of(input);
  if (actual !== expected) throw new Error(`${file}: expected the checksum ${expected}, got ${actual}`);
  const members = NODE_FILES.map((member) => `${name}/${member}`);
  execFileSync('tar', ['--no-same-owner', '-xzf', '-', ...members], { cwd: scratch, input });
  return join(scratch, name);
}

/**
 * Reads the versions from the executable, since that of another platform cannot be run.
 *
 * @param {string} folder
 * @param {string} platform
 * @param {Runtime['source']} source
 * @returns {Runtime}
 */
export function inspectRuntime(folder, platform, source) {
  const missing = NODE_FILES.find((file) => !existsSync(join(folder, file)));
  if (missing) throw new Error(`--node-from: expected a URL, "npm", or a directory with ${missing}, got "${folder}"`);
  const bytes = readFileSync(join(folder, 'bin/node'));
  const text = bytes.toString('latin1');
  const version = /node\.js\/v(\d+\.\d+\.\d+[\w.-]*)/.exec(text)?.[1];
  if (!version || !HEADERS[platform].test(bytes.toString('hex', 0, 20)))
    throw new Error(`--node-from: ${folder}/bin/node is not a standalone Node executable for ${platform}`);
  const openssl = /OpenSSL (\d+\.\d+\.\d+)\S* \d+ \w{3} \d{4}/.exec(text)?.[1];
  return { folder, source, version, openssl, sha256: sha256Of(bytes) };
}

/** @param {string} option @param {string} version */
function checkVersion(option, version) {
  if (!isSupportedVersion(version))
    throw new Error(
      `${option}: expected Node ${NODE_VERSION} or a later release of that major version, got "${version}"`,
    );
}

/**
 * @param {{root: string, scratch: string, platform: string, version?: string, from?: string, checksums?: string}} options
 *   the last three are `--node`, `--node-from` and `--node-checksums`
 * @returns {Runtime}
 */
export function obtainRuntime({ root, scratch, platform, version: given, from = OFFICIAL, checksums }) {
  const version = given?.replace(/^v/, '') ?? NODE_VERSION;
  checkVersion('--node', version);
  let [source, folder] = ['directory', from];
  if (/^(https?|file):\/\//.test(from))
    [source, folder] = ['download', downloadOfficial({ mirror: from, version, platform, checksums, scratch })];
  else if (checksums) throw new Error('--node-checksums applies only where --node-from is a URL');
  else if (from === 'npm') [source, folder] = ['npm', downloadNode(root, platform, given && version)];
  const runtime = inspectRuntime(folder, platform, source);
  checkVersion('--node-from', runtime.version);
  if ((given || source !== 'directory') && runtime.version !== version)
    throw new Error(`--node-from: expected Node ${version}, got ${runtime.version}`);
  return runtime;
}
