import { isFsGroupVolume } from './fs-group-volume.ts';

const volume = { uid: 0, gid: process.getegid?.() ?? 0, mode: 0o42775 };

it.each([
  ['a block volume', {}, '', true],
  ['an emptyDir in a pod', { mode: 0o42777 }, 'kubernetes.test', true],
  ['a world-writable directory on a host', { mode: 0o42777 }, '', false],
  ['a hostPath volume', { mode: 0o40777 }, 'kubernetes.test', false],
  ["another group's directory", { gid: 54_321 }, '', false],
  ["another user's directory", { uid: 54_321 }, '', false],
])('isFsGroupVolume: %s', (_name, difference, apiServer, expected) => {
  process.env.KUBERNETES_SERVICE_HOST = apiServer;
  expect(isFsGroupVolume({ ...volume, ...difference })).toBe(expected);
});
