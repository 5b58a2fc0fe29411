#!/usr/bin/env node
/**
 * Makes a release of this checkout: an archive for each platform that needs nothing else, Debian packages, the portable npm
 * tarball, and their checksums.
 *
 *   node tools/release/release.mjs [--platform=linux-x64,linux-arm64,…] [--out=dist/release] [--level=9, of gzip]
 *                                     [--key=FILE, Ed25519 in PEM, that signs the checksums]
 *                                     [--node=VERSION] [--node-from=URL|DIRECTORY|npm] [--node-checksums=FILE] [--unpacked]
 *
 * docs/operations/node-runtime.md describes the options for Node. `--unpacked` writes only the contents of one archive to `--out`.
 * `--portable` writes only the npm tarball, which contains no Node.
 */
import { execFileSync } from 'node:child_process';
import { createHash, createPrivateKey, sign } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildParts } from './bundle.mjs';
import { isDebians, makeDebianPackage } from './debian.mjs';
import { manifestOf } from './packages.mjs';
import { OWN_PLATFORM, PLATFORMS } from './platforms.mjs';
import { obtainRuntime } from './runtime.mjs';
import { addToPortablePackage, packPortablePackage } from './portable-package.mjs';
import { stage } from './stage.mjs';

const root = resolve(import.meta.dirname, '../..');
const { values } = parseArgs({
  options: {
    platform: { type: 'string', default: OWN_PLATFORM },
    out: { type: 'string', default: join(root, 'dist/release') },
    level: { type: 'string', default: '9' },
    key: { type: 'string' },
    node: { type: 'string' },
    'node-from': { type: 'string' },
    'node-checksums': { type: 'string' },
    unpacked: { type: 'boolean' },
    portable: { type: 'boolean' },
  },
});

const platforms = values.platform.split(',');
const unknown = platforms.find((platform) => !PLATFORMS.includes(platform));
if (unknown !== undefined) throw new Error(`--platform: expected some of ${PLATFORMS.join(', ')}, got "${unknown}"`);

/** Read first: a release takes a minute. */
const key = values.key === undefined ? undefined : createPrivateKey(readFileSync(values.key));
if (key && key.asymmetricKeyType !== 'ed25519')
  throw new Error(`--key: expected an Ed25519 key, got ${key.asymmetricKeyType}`);

/** The same files give the same archive. */
const REPRODUCIBLE = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--mode=u=rwX,go=rX'];

const scratch = mkdtempSync(join(tmpdir(), 'coffer-release-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const out = resolve(values.out);
mkdirSync(out, { recursive: true });

if (values.unpacked && (platforms.length > 1 || key || readdirSync(out).length > 0))
  throw new Error('--unpacked needs one --platform, an empty --out, and no --key');

const unused = ['unpacked', 'key', 'node', 'node-from', 'node-checksums'].find((name) => name in values);
if (values.portable && unused) throw new Error(`--portable cannot be used with --${unused}`);

const runtimes = new Map();
try {
  const choice = { version: values.node, from: values['node-from'], checksums: values['node-checksums'] };
  for (const platform of values.portable ? [] : platforms)
    runtimes.set(platform, obtainRuntime({ root, scratch, platform, ...choice }));
} catch (error) {
  console.error(error.message);
  process.exit(1);
}

const parts = buildParts(root, scratch);

if (values.unpacked) {
  const [[platform, runtime]] = runtimes;
  stage({ root, ...parts, platform, into: out, runtime });
  process.exit(0);
}

const files = platforms.flatMap((platform) => {
  const { version } = manifestOf(root);
  const name = `coffer-${version}-${platform}`;
  const staged = join(scratch, name);
  mkdirSync(staged);
  stage({ root, ...parts, platform, into: staged, runtime: runtimes.get(platform) });
  addToPortablePackage({ staged, scratch });
  if (values.portable) return [];
  const archive = join(out, `${name}.tar.gz`);
  execFileSync('tar', [
    ...REPRODUCIBLE,
    `--use-compress-program=gzip -n${values.level}`,
    '-cf',
    archive,
    '-C',
    scratch,
    name,
  ]);
  const debian = isDebians(platform)
    ? [makeDebianPackage({ root, staged, version, platform, into: out, level: values.level })]
    : [];
  rmSync(staged, { recursive: true });
  return [archive, ...debian];
});
files.push(packPortablePackage({ root, scratch, into: out, tarFlags: REPRODUCIBLE }));
if (values.portable) {
  console.log(files[0]);
  process.exit(0);
}

const sums = files.map(
  (file) => `${createHash('sha256').update(readFileSync(file)).digest('hex')}  ${basename(file)}\n`,
);
const sumsFile = join(out, 'SHA256SUMS');
writeFileSync(sumsFile, sums.join(''));
// One of an earlier release would belong to other checksums.
rmSync(`${sumsFile}.sig`, { force: true });
if (key) writeFileSync(`${sumsFile}.sig`, sign(null, readFileSync(sumsFile), key));
for (const file of [...files, sumsFile, ...(key ? [`${sumsFile}.sig`] : [])]) console.log(file);
