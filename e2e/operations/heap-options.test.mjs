/** The launcher sizes the heap by the memory of the machine and of its cgroup. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { root } from '../harness/program.mjs';

const SMALL = '--max-semi-space-size=8 --heap-growing-percent=30\n';
const LARGE = '--max-semi-space-size=32 --initial-old-space-size=80 --heap-growing-percent=50\n';
const MIB = 2 ** 20;
const machine = (mib) => ({ 'proc/meminfo': `MemTotal:  ${mib * 1024} kB\nMemFree: 1 kB` });
const cgroup = (lines, limits) => ({
  ...machine(16_000),
  'proc/self/cgroup': lines,
  ...Object.fromEntries(Object.entries(limits).map(([file, bytes]) => [`sys/fs/cgroup/${file}`, bytes])),
});

for (const [name, files, expected] of [
  ['unknown memory', {}, SMALL],
  ['a machine of 1 GiB', machine(960), LARGE],
  ['a container of 512 MiB', cgroup('0::/', { 'memory.max': 512 * MIB }), SMALL],
  ['a container without a limit', cgroup('0::/', { 'memory.max': 'max' }), LARGE],
  ['a limit above the machine', { ...cgroup('0::/', { 'memory.max': 4096 * MIB }), ...machine(500) }, SMALL],
  ["a parent's limit", cgroup('0::/a b/c:d', { 'a b/memory.max': 512 * MIB, 'a b/c:d/memory.max': 'max' }), SMALL],
  ["systemd's MemoryHigh", cgroup('0::/a/b', { 'a/b/memory.high': 512 * MIB }), SMALL],
  ['cgroup v1', cgroup('5:cpu:/\n4:memory:/docker/1\n0::/', { 'memory/memory.limit_in_bytes': 512 * MIB }), SMALL],
  ['cgroup v1 without a limit', cgroup('4:memory:/', { 'memory/memory.limit_in_bytes': 2n ** 64n - 1n }), LARGE],
])
  test(name, (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-heap-'));
    t.after(() => rmSync(folder, { recursive: true }));
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, file)), { recursive: true });
      writeFileSync(join(folder, file), `${text}\n`);
    }
    const args = ['-c', '. "$0" && heap_options "$1"', join(root, 'apps/cli/bin/heap-options.sh'), folder];
    const { stdout, stderr } = spawnSync('sh', args, { encoding: 'utf8' });
    assert.deepEqual({ stdout, stderr }, { stdout: expected, stderr: '' });
  });
