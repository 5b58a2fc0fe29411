#!/usr/bin/env node
/**
 * Builds the final stage of the Dockerfile from a release archive instead of from source.
 *
 *   node tools/release/image.mjs ARCHIVE.tar.gz [--tag=NAME:TAG] [--builder=docker|podman|buildah] [--base=IMAGE]
 *                                               [--save=FILE]
 *
 * `--save` (buildah only) also writes the image to a file, for `podman load` or `docker load`.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { manifestOf } from './packages.mjs';

const root = resolve(import.meta.dirname, '../..');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tag: { type: 'string', multiple: true },
    builder: { type: 'string', default: 'docker' },
    base: { type: 'string' },
    save: { type: 'string' },
  },
});
const [archive] = positionals;
if (archive === undefined) throw new Error('missing argument: the release archive to build the image from');

const scratch = mkdtempSync(join(tmpdir(), 'coffer-image-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));
const run = (command, args) => execFileSync(command, args, { stdio: 'inherit' });

run('tar', ['-xpzf', resolve(archive), '--no-same-owner', '-C', scratch]);
const [top] = readdirSync(scratch);
const architecture = /-linux-(x64|arm64)$/.exec(top)?.[1].replace('x64', 'amd64');
if (architecture === undefined) throw new Error(`expected an archive for linux-x64 or linux-arm64, got ${top}`);
const release = join(scratch, top);
const { version } = manifestOf(release);
// Scripts written for earlier releases use the short name.
const tags = values.tag ?? [`localhost/coffer:${version}`, `coffer:${version}`];
run(values.builder, [
  'build',
  ...(values.builder === 'buildah' ? ['--isolation=chroot'] : []),
  ...(values.base ? [`--build-arg=BASE_IMAGE=${values.base}`] : []),
  ...tags.map((tag) => `--tag=${tag}`),
  `--platform=linux/${architecture}`,
  `--build-context=release=${release}`,
  root,
]);
if (values.save) run('buildah', ['push', '--quiet', tags[0], `docker-archive:${resolve(values.save)}:${tags[0]}`]);
