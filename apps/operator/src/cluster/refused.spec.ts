import { ApiException, KubeConfig } from '@kubernetes/client-node';
import type { KubernetesObject } from '@kubernetes/client-node';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import type { WorkloadSessions } from '@coffer/workload-access';
import { Subscriptions } from '../synced-secret/subscriptions.ts';
import { SyncedSecrets } from '../synced-secret/synced-secrets.ts';
import type { SyncedSecretsWorld } from '../synced-secret/synced-secrets.ts';
import { VaultServices } from '../vault-service/vault-services.ts';
import { ClusterFailure } from './cluster.ts';
import type { Cluster, Kind } from './cluster.ts';

const PLACE = { namespace: 'shop', name: 'app' };
const said = 'updates to statefulset spec are forbidden';

/** A cluster that takes all but one kind, and has the resource alone. */
function refusing(refused: string, spec: object) {
  const applied: string[] = [];
  const told: unknown[] = [];
  const cluster = {
    read: ({ kind }: Kind) =>
      Promise.resolve(
        /^(VaultService|SyncedSecret)$/.test(kind) ? { metadata: { ...PLACE, uid: '1' }, spec } : undefined,
      ),
    list: () => Promise.resolve([]),
    isOpenShift: () => Promise.resolve(false),
    make: () => Promise.resolve({}),
    apply: ({ kind = '' }: KubernetesObject) => {
      if (kind === refused)
        throw new ClusterFailure(new ApiException(422, '', { message: said }, {}), new KubeConfig());
      applied.push(kind);
      return Promise.resolve({ metadata: PLACE });
    },
    setStatus: (...[, , status]: Parameters<Cluster['setStatus']>) => Promise.resolve(told.push(status)),
  } as unknown as Cluster;
  const events = { tell: () => Promise.resolve() } as unknown as SyncedSecretsWorld['events'];
  return { applied, told, world: { cluster, events, clock: new ManualClock(), log: silentLog } };
}

const condition = (type: string) => ({
  conditions: [
    expect.objectContaining({
      type,
      status: 'False',
      reason: 'KubernetesRefused',
      message: expect.stringContaining(said) as string,
    }),
  ],
});

it('says which change of a cluster Kubernetes refuses, and leaves the configuration of its pods as it is', async () => {
  const { applied, told, world } = refusing('StatefulSet', { backend: { consul: {} } });
  const services = new VaultServices({
    ...world,
    image: { repository: 'coffer', tag: '0.1.0' },
    random: systemRandom,
  });
  await services.look(PLACE);
  expect(told).toEqual([expect.objectContaining(condition('Accepted'))]);
  expect(applied).toEqual([]);
});

it('does not call a Secret in step that Kubernetes refuses', async () => {
  const { told, world } = refusing('Secret', { path: 'secret/data/app', role: 'app' });
  const sessions = { ask: () => Promise.resolve({ data: { 'my key': '1' } }) } as unknown as WorkloadSessions;
  const server = {} as SyncedSecretsWorld['server'];
  const subscriptions = new Subscriptions(sessions, () => undefined, world.clock, silentLog);
  await new SyncedSecrets({ ...world, sessions, subscriptions, server }).look(PLACE);
  expect(told).toEqual([condition('Synced')]);
});
