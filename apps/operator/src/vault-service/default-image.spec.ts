import { ApiException, KubeConfig } from '@kubernetes/client-node';
import { silentLog } from '@coffer/kernel';
import { ClusterFailure } from '../cluster/cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { defaultRepository } from './default-image.ts';

const pod = (name: string, image: string) => ({ metadata: { name }, spec: { containers: [{ image }] } });
const repositoryWith = (list: () => Promise<object[]>) =>
  defaultRepository({ list } as unknown as Cluster, { namespace: 'operator', name: 'new' }, silentLog);
const failing = (status: number) => () =>
  Promise.reject(new ClusterFailure(new ApiException(status, 'failed', '{}', {}), new KubeConfig()));

it.each([
  ['coffer:0.4.0', 'coffer'],
  ['localhost/coffer:0.4.0', 'localhost/coffer'],
])('an operator that runs %s deploys %s', async (image, expected) => {
  expect(await repositoryWith(() => Promise.resolve([pod('old', 'coffer:0.3.0'), pod('new', image)]))).toBe(expected);
});

it('uses localhost/coffer outside a pod, and without permission to list pods', async () => {
  expect(await repositoryWith(() => Promise.resolve([]))).toBe('localhost/coffer');
  expect(await repositoryWith(failing(403))).toBe('localhost/coffer');
});

it('does not guess while the API server fails', async () => {
  await expect(repositoryWith(failing(500))).rejects.toThrow(ClusterFailure);
});
