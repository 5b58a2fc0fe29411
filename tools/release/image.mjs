#!/usr/bin/env node
/**
 * Builds the container image of a release, from nothing but its archive and a few packages of Debian.
 *
 *   node tools/release/image.mjs ARCHIVE.tar.gz [--tag=NAME:TAG] [--builder=docker|podman|buildah] [--save=FILE]
 *
 * `--save` (of buildah) writes the image to a file as well, for `podman load` or `docker load`. Needs `apt-get`, with its lists, of the processor that the archive is for.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { manifestOf } from './packages.mjs';
import { OWN_PLATFORM } from './platforms.mjs';
import { PROGRAMS, linkPrograms } from './programs.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tag: {
      type: 'string',
      multiple: true,
      default: [`coffer:${manifestOf(resolve(import.meta.dirname, '../..')).version}`],
    },
    builder: { type: 'string', default: 'docker' },
    save: { type: 'string' },
  },
});
const [archive] = positionals;
if (archive === undefined) throw new Error('missing argument: the release archive to build the image from');
// The C library and the shell are those of this machine: with another Node the image would be built, and never start.
const [top] = execFileSync('sh', ['-c', 'tar -tzf "$1" | head -n 1', 'sh', archive], { encoding: 'utf8' }).split('/');
if (!top.endsWith(`-${OWN_PLATFORM}`)) throw new Error(`expected an archive for ${OWN_PLATFORM}, got ${top}`);

/** What Node is linked with, and a shell with the tools that scripts in containers take for granted. */
const PACKAGES = ['libc6', 'libstdc++6', 'libgcc-s1', 'busybox-static'];
const NOT_NEEDED = ['usr/share', 'etc/ld.so.conf.d'];
/** The same in the folder that libraries of a processor have: `usr/lib/x86_64-linux-gnu`. */
const NOT_NEEDED_BY_LIBRARIES = ['gconv', 'audit'];
const FOLDERS = ['config', 'data', 'file', 'logs'];

const deploy = resolve(import.meta.dirname, '../../deploy/image');
const context = mkdtempSync(join(tmpdir(), 'coffer-image-'));
const root = join(context, 'root');
const run = (command, args, options) =>
  execFileSync(command, args, { stdio: ['ignore', 'pipe', 'inherit'], ...options });

try {
  for (const folder of ['usr/bin', 'usr/sbin', 'usr/lib', 'usr/lib64', 'usr/local/bin', 'usr/lib/coffer', 'tmp', 'etc'])
    mkdirSync(join(root, folder), { recursive: true });
  // Packages put files into either.
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) symlinkSync(`usr/${name}`, join(root, name));
  const packages = join(context, 'packages');
  mkdirSync(packages);
  run('apt-get', ['download', '-q', ...PACKAGES], { cwd: packages });
  for (const file of readdirSync(packages)) {
    const files = run('dpkg-deb', ['--fsys-tarfile', join(packages, file)], { maxBuffer: 2 ** 30 });
    execFileSync('tar', ['-x', '--keep-directory-symlink', '--no-same-owner', '-C', root], { input: files });
  }
  for (const path of NOT_NEEDED) rmSync(join(root, path), { recursive: true, force: true });
  for (const folder of readdirSync(join(root, 'usr/lib')))
    for (const name of NOT_NEEDED_BY_LIBRARIES)
      rmSync(join(root, 'usr/lib', folder, name), { recursive: true, force: true });

  const busybox = join(root, 'bin/busybox');
  for (const name of String(run(busybox, ['--list']))
    .trim()
    .split('\n'))
    if (name !== 'busybox') symlinkSync('busybox', join(root, 'usr/bin', name));
  run('tar', ['-xzf', resolve(archive), '--strip-components=1', '--no-same-owner', '-C', join(root, 'usr/lib/coffer')]);
  linkPrograms(PROGRAMS, join(root, 'usr/local/bin'), (name) => `../../lib/coffer/${name}`);
  // Where Vault's image has it: health checks and entrypoints name /bin/vault.
  linkPrograms(['vault'], join(root, 'usr/bin'), (name) => `../lib/coffer/${name}`);
  cpSync(join(deploy, 'docker-entrypoint.sh'), join(root, 'usr/local/bin/docker-entrypoint.sh'));
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0:root:/:/bin/sh\nvault:x:100:1000:vault:/home/vault:/bin/sh\n');
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\nvault:x:1000:\n');
  writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n');
  run('chmod', ['1777', join(root, 'tmp')]);

  for (const name of FOLDERS) mkdirSync(join(context, 'vault', name), { recursive: true });
  mkdirSync(join(context, 'home/vault'), { recursive: true });
  rmSync(packages, { recursive: true });
  const tags = values.tag.flatMap((tag) => ['--tag', tag]);
  const options = values.builder === 'buildah' ? ['build', '--isolation=chroot'] : ['build'];
  run(values.builder, [...options, ...tags, '--file', join(deploy, 'Containerfile'), context], { stdio: 'inherit' });
  if (values.save) {
    const [tag] = values.tag;
    run('buildah', ['push', '--quiet', tag, `docker-archive:${resolve(values.save)}:${tag}`], { stdio: 'inherit' });
  }
} finally {
  rmSync(context, { recursive: true, force: true });
}
