import { swapWarning } from './swap.ts';

const HEAD = 'Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n';
const SWAP_ON = { '/proc/swaps': `${HEAD}/swapfile   file\t\t2097148\t\t0\t\t-2\n/dev/sda2 partition 8 0 -3\n` };
const IN_SERVICE = { ...SWAP_ON, '/proc/self/cgroup': '0::/system.slice/coffer.service\n' };

const warningFor = (files: Record<string, string>) => swapWarning((path) => files[path]);

it.each([
  ['without cgroups', SWAP_ON],
  ['with cgroups of version 1', { ...SWAP_ON, '/proc/self/cgroup': '4:memory:/a\n' }],
  ['without a limit', { ...IN_SERVICE, '/sys/fs/cgroup/system.slice/coffer.service/memory.swap.max': 'max\n' }],
  ['with a limit above 0', { ...IN_SERVICE, '/sys/fs/cgroup/system.slice/memory.swap.max': '4096\n' }],
])('names the swap devices %s', (_, files) => {
  expect(warningFor(files)).toMatch(/^swap is enabled \(\/swapfile, \/dev\/sda2\) and memory is not locked/);
});

it.each([
  ['no swap device', { '/proc/swaps': HEAD }],
  ['no /proc', {}],
  ['MemorySwapMax=0', { ...IN_SERVICE, '/sys/fs/cgroup/system.slice/coffer.service/memory.swap.max': '0\n' }],
  ['no swap for the slice', { ...IN_SERVICE, '/sys/fs/cgroup/system.slice/memory.swap.max': '0\n' }],
  ['no swap for the container', { ...SWAP_ON, '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.swap.max': '0\n' }],
])('is silent with %s', (_, files) => {
  expect(warningFor(files)).toBeUndefined();
});
