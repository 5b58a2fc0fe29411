import { jest } from '@jest/globals';
import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiRequest, ApiResponse } from '@coffer/api-client';
import type { KubernetesObject, V1ConfigMap, V1StatefulSet } from '@kubernetes/client-node';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import type { Cluster, Kind, Place } from '../cluster/cluster.ts';
import type { Events } from '../cluster/events.ts';
import type { VaultServiceSpec, VaultServiceStatus } from './vault-service.ts';
import { VaultServices } from './vault-services.ts';

const PLACE = { namespace: 'shop', name: 'app' };
const SCHEDULE = { interval: '1h', path_prefix: '/vault/data/backups', storage_type: 'local' };
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Kubernetes as a map of objects, and nodes that answer where their pods have an address. */
class World {
  readonly objects = new Map<string, object>([['Secret/app-operator-token', { data: { token: base64('own') } }]]);
  readonly removed: string[] = [];
  pods: object[] = [];
  status: Partial<VaultServiceStatus> = {};
  /** The schedule of backups that the nodes have. */
  schedule: Record<string, unknown> | undefined;
  /** Whether each member of Raft votes. */
  readonly votes = new Map<string, boolean>();
  /** What Kubernetes takes. */
  takes: (object: KubernetesObject) => boolean = () => true;

  get replicas(): number | undefined {
    return (this.objects.get('StatefulSet/app') as V1StatefulSet).spec?.replicas;
  }

  constructor() {
    jest.spyOn(ApiClient.prototype, 'sendRaw').mockImplementation(function (this: ApiClient) {
      if (!this.settings.address.includes('192.0.2.')) return Promise.reject(new ConnectionError('nobody is there'));
      return Promise.resolve({ status: 200, headers: {}, body: Buffer.alloc(0) });
    });
    jest
      .spyOn(ApiClient.prototype, 'send')
      .mockImplementation((request) => Promise.resolve(request).then((one) => this.#answer(one)));
  }

  /** @returns the reasons of the conditions, by their types */
  async look(spec: VaultServiceSpec): Promise<Record<string, string>> {
    this.objects.set('VaultService/app', { metadata: { ...PLACE, uid: '1' }, spec, status: this.status });
    const keep = (object: KubernetesObject) => {
      if (!this.takes(object)) return Promise.reject(new Error('not taken'));
      const kept = { ...object, status: { updateRevision: 'new' } };
      this.objects.set(`${object.kind ?? ''}/${object.metadata?.name ?? ''}`, kept);
      return Promise.resolve(kept);
    };
    const cluster = {
      read: ({ kind }: Kind, { name }: Place) => Promise.resolve(this.objects.get(`${kind}/${name}`)),
      list: () => Promise.resolve(this.pods),
      isOpenShift: () => Promise.resolve(false),
      make: keep,
      apply: keep,
      remove: (_: Kind, { name }: Place) => Promise.resolve(this.removed.push(name)),
      setStatus: (_: Kind, __: Place, status: object) => Promise.resolve(Object.assign(this.status, status)),
    } as unknown as Cluster;
    const events = { tell: () => Promise.resolve() } as unknown as Events;
    const image = { repository: 'coffer', tag: '0.1.0' };
    const world = { cluster, events, image, clock: new ManualClock(), random: systemRandom, log: silentLog };
    await new VaultServices(world).look(PLACE);
    return Object.fromEntries((this.status.conditions ?? []).map(({ type, reason }) => [type, reason]));
  }

  #answer({ method, path, body }: ApiRequest): ApiResponse | undefined {
    const refuse = (status: number) => new ApiError({ method, url: path, status }, ['no'], { errors: ['no'] });
    const sent = body as Record<string, unknown> | undefined;
    if (path.endsWith('status/operator') && !this.schedule) throw refuse(404);
    if (path.endsWith('raft/demote')) this.votes.set(String(sent?.server_id), false);
    if (path.endsWith('raft/remove-peer')) this.votes.delete(String(sent?.server_id));
    if (path.endsWith('raft/configuration'))
      return { data: { config: { servers: [...this.votes].map(([id, voter]) => ({ node_id: id, voter })) } } };
    if (!path.endsWith('config/operator')) return undefined;
    if (sent?.interval === 'often') throw refuse(400);
    this.schedule = sent && { ...this.schedule, ...sent };
    return undefined;
  }
}

function pod(
  name: string,
  state: 'serves' | 'crashes' | 'waits',
  { version = '0.1.0', revision = 'new', owner = 'app' } = {},
) {
  const serving = { podIP: '192.0.2.1', conditions: [{ type: 'Ready', status: 'True' }] };
  return {
    metadata: {
      ...PLACE,
      name,
      labels: { 'controller-revision-hash': revision },
      ownerReferences: [{ kind: 'StatefulSet', name: owner }],
    },
    spec: { containers: [{ image: `mine/coffer:${version}` }] },
    status: { phase: state === 'waits' ? 'Pending' : 'Running', ...(state === 'serves' && serving) },
  };
}

/** A cluster of one node that has served. */
async function running(spec: VaultServiceSpec, objects: Record<string, object> = {}): Promise<World> {
  const world = new World();
  for (const [name, object] of Object.entries(objects)) world.objects.set(name, object);
  world.pods = [pod('app-0', 'serves')];
  expect(await world.look(spec)).toMatchObject({ Accepted: 'Followed', Ready: 'AllServe' });
  return world;
}

it.each(['StatefulSet/app', 'Service/app', 'Service/app-internal', 'ConfigMap/app-config', 'PodDisruptionBudget/app'])(
  'does not take over the %s of somebody else',
  async (name) => {
    const world = new World();
    const theirs = { metadata: { labels: { app: 'vault' } } };
    world.objects.set(name, theirs);
    expect(await world.look({})).toEqual({ Accepted: 'NameTaken' });
    expect(world.objects.get(name)).toBe(theirs);
    expect(world.objects.size).toBe(3);
  },
);

it('does not report a cluster as ready or backed up that it no longer checks', async () => {
  const spec = { backup: SCHEDULE };
  const world = await running(spec);
  world.pods = [];
  const reasons = await world.look({ ...spec, configMapName: 'missing' });
  expect(reasons).toEqual({ Accepted: 'ConfigMissing', Ready: 'NotChecked', BackedUp: 'NotChecked' });
  expect(world.status.conditions?.map(({ status }) => status)).toEqual(['False', 'Unknown', 'Unknown']);
  world.pods = [pod('app-0', 'serves')];
  expect(await world.look(spec)).toMatchObject({ Accepted: 'Followed', Ready: 'AllServe' });
});

it('neither asks nor deletes a pod that only has its labels', async () => {
  const world = new World();
  world.pods = [pod('stranger', 'serves', { owner: 'other', revision: 'old' })];
  expect(await world.look({})).toMatchObject({ Ready: 'NoActiveNode' });
  expect(world.removed).toEqual([]);
});

it('says where to look when Kubernetes makes no pod', async () => {
  const world = new World();
  await world.look({ nodes: 3 });
  const { message } = world.status.conditions?.find(({ type }) => type === 'Ready') ?? {};
  expect(message).toBe('0 of 3 nodes are ready; 3 have no pod: see `kubectl describe statefulset app -n shop`');
});

it('goes back from a version that never ran, and from no other', async () => {
  const at = (version: string) => ({ baseImage: 'mine/coffer', version });
  const world = await running(at('0.1.0'));
  world.pods = [pod('app-0', 'waits', { version: '0.9.0' })];
  await world.look(at('0.9.0'));
  expect(await world.look(at('0.2.0'))).toMatchObject({ Accepted: 'Followed' });
  world.pods = [pod('app-0', 'serves', { version: '0.2.0' })];
  await world.look(at('0.2.0'));
  world.pods = [];
  expect(await world.look(at('0.1.0'))).toMatchObject({ Accepted: 'DowngradeRefused' });
});

it.each([
  ['waits', true, ['app-0']],
  ['crashes', false, ['app-0']],
  ['crashes', true, []],
] as const)('mends a cluster in which each pod %s; with data: %s', async (state, initialized, removed) => {
  const world = new World();
  await world.look({ nodes: 3 });
  Object.assign(world.status, { initialized });
  world.pods = ['app-0', 'app-1', 'app-2'].map((name) => pod(name, state, { revision: 'old' }));
  await world.look({ nodes: 3 });
  expect(world.removed).toEqual(removed);
});

describe('fewer nodes', () => {
  const ALL = { 'app-0': true, 'app-1': true, 'app-2': true };
  async function three(): Promise<World> {
    const world = new World();
    world.pods = Object.keys(ALL).map((name) => pod(name, 'serves'));
    for (const name of Object.keys(ALL)) world.votes.set(name, true);
    await world.look({ nodes: 3 });
    return world;
  }
  const after = async (world: World, nodes: number) => {
    await world.look({ nodes });
    return [world.replicas, Object.fromEntries(world.votes)];
  };

  it('cost no member where Kubernetes refuses what else was changed', async () => {
    const world = await three();
    world.takes = (object) => !JSON.stringify(object).includes('20Gi');
    await expect(world.look({ nodes: 2, storage: { size: '20Gi' } })).rejects.toThrow('not taken');
    expect(await after(world, 3)).toEqual([3, ALL]);
  });

  it('leave one by one, each a member until its pod has ended', async () => {
    const world = await three();
    expect(await after(world, 1)).toEqual([2, { ...ALL, 'app-2': false }]);
    expect(await after(world, 1)).toEqual([2, { ...ALL, 'app-2': false }]);
    world.pods.pop();
    expect(await after(world, 1)).toEqual([1, { 'app-0': true, 'app-1': false }]);
    world.pods.pop();
    expect(await after(world, 1)).toEqual([1, { 'app-0': true }]);
  });

  it('become more again only when the one that leaves is gone, and its volume with it', async () => {
    const world = await three();
    await world.look({ nodes: 2 });
    expect(await after(world, 3)).toEqual([2, { ...ALL, 'app-2': false }]);
    world.pods.pop();
    expect(await after(world, 3)).toEqual([3, { 'app-0': true, 'app-1': true }]);
  });

  it('leave no vote with a node that joined while its pod was ending', async () => {
    const world = await three();
    await world.look({ nodes: 5 });
    world.pods.push(pod('app-3', 'waits'), pod('app-4', 'waits'));
    expect(await after(world, 3)).toEqual([4, ALL]);
    expect(await after(world, 3)).toEqual([4, ALL]);
    world.votes.set('app-4', true);
    expect(await after(world, 3)).toEqual([4, { ...ALL, 'app-4': false }]);
    world.pods.pop();
    expect(await after(world, 3)).toEqual([3, ALL]);
  });

  it('leave members alone that somebody else has joined', async () => {
    const world = await three();
    const others = { 'elsewhere-3': false, 'app-3': true };
    for (const [name, votes] of Object.entries(others)) world.votes.set(name, votes);
    expect(await after(world, 3)).toEqual([3, { ...ALL, ...others }]);
  });
});

describe("the user's configuration", () => {
  const spec = { configMapName: 'more' };
  const saying = (text: string) => ({ data: { 'vault.hcl': text } });
  const template = (world: World) => (world.objects.get('StatefulSet/app') as V1StatefulSet).spec?.template;

  it('makes new pods when it changes', async () => {
    const world = await running(spec, { 'ConfigMap/more': saying('log_level = "info"') });
    const before = template(world);
    world.objects.set('ConfigMap/more', saying('log_level = "debug"'));
    await world.look(spec);
    expect(template(world)).not.toEqual(before);
  });

  it.each([
    ['log_level = ', 'ConfigRefused'],
    ['seal "awskms" {}', 'SealChangeRefused'],
  ])('does not get to a pod that restarts where it says %s', async (text, reason) => {
    const world = await running(spec, { 'ConfigMap/more': saying('log_level = "info"') });
    world.objects.set('ConfigMap/more', saying(text));
    expect(await world.look(spec)).toMatchObject({ Accepted: reason });
    expect(template(world)?.spec?.containers[0]?.command).toContain('-config=/vault/operator/vault.hcl');
    expect((world.objects.get('ConfigMap/app-config') as V1ConfigMap).data?.['vault.hcl']).toBe('log_level = "info"');
  });
});

describe('backups', () => {
  it('go on as they were where a schedule is refused', async () => {
    const world = await running({ backup: { ...SCHEDULE, retain: 5 } });
    const reasons = await world.look({ backup: { ...SCHEDULE, interval: 'often' } });
    expect(reasons).toMatchObject({ BackedUp: 'ScheduleRefused', Ready: 'AllServe' });
    expect(world.schedule).toMatchObject({ interval: '1h', retain: 5 });
    await world.look({ backup: SCHEDULE });
    expect(world.schedule).toMatchObject({ retain: 1 });
    await world.look({});
    expect(world.schedule).toBeUndefined();
  });

  it('are scheduled again where the cluster has lost their schedule', async () => {
    const world = await running({ backup: SCHEDULE });
    world.schedule = undefined;
    await world.look({ backup: SCHEDULE });
    expect(world.schedule).toMatchObject(SCHEDULE);
  });

  it('change no pod while their Secret is missing', async () => {
    const world = await running({});
    const before = world.objects.get('StatefulSet/app');
    const spec = { baseImage: 'mine/coffer', version: '0.2.0', backup: { ...SCHEDULE, credentialsSecret: 's3' } };
    expect(await world.look(spec)).toMatchObject({ Accepted: 'SecretMissing' });
    expect(world.objects.get('StatefulSet/app')).toEqual(before);
  });

  it('take their access key from a Secret, and a new one when that changes', async () => {
    const spec = { backup: { ...SCHEDULE, credentialsSecret: 's3' } };
    const world = await running({});
    expect(await world.look(spec)).toMatchObject({ Accepted: 'SecretMissing' });
    for (const key of ['1', '2']) {
      const data = { AWS_ACCESS_KEY_ID: base64('id'), AWS_SECRET_ACCESS_KEY: base64(key) };
      world.objects.set('Secret/s3', { metadata: { resourceVersion: key }, data });
      await world.look(spec);
      expect(world.schedule).toMatchObject({ aws_access_key_id: 'id', aws_secret_access_key: key });
    }
  });
});

it.each([
  { labels: { app: 'other' } },
  { annotations: { 'coffer/config': 'a' } },
  { env: [{ name: 'VAULT_RAFT_NODE_ID', value: 'a' }] },
])('rejects pod options that the operator sets: %j', async (options) => {
  const world = await running({});
  const before = world.objects.get('StatefulSet/app');
  expect(await world.look({ pod: options })).toMatchObject({ Accepted: 'NameReserved' });
  expect(world.objects.get('StatefulSet/app')).toBe(before);
});

describe('a node that serves no clients', () => {
  const respondWith = (status: number) =>
    jest.spyOn(ApiClient.prototype, 'sendRaw').mockResolvedValue({ status, headers: {}, body: Buffer.alloc(0) });
  const messageOf = (world: World) => world.status.conditions?.find(({ type }) => type === 'Ready')?.message;

  it('passes all probes as a DR secondary', async () => {
    const { spec } = (await running({})).objects.get('StatefulSet/app') as V1StatefulSet;
    for (const probe of ['startupProbe', 'livenessProbe', 'readinessProbe'] as const)
      expect(spec?.template.spec?.containers[0]?.[probe]?.httpGet?.path).toContain('drsecondarycode=204');
  });

  it('is reported and upgraded as a DR secondary', async () => {
    const world = await running({});
    respondWith(472);
    world.pods = [pod('app-0', 'serves', { version: '0.1.0', revision: 'old' })];
    expect(await world.look({})).toMatchObject({ Ready: 'DRSecondary' });
    expect(world.removed).toEqual(['app-0']);
  });

  it('is reported as unhealthy while it catches up', async () => {
    const world = await running({});
    respondWith(474);
    world.pods = [{ ...pod('app-0', 'serves'), status: { podIP: '192.0.2.1' } }];
    await world.look({});
    expect(messageOf(world)).toBe('0 of 1 nodes are ready; app-0 is unhealthy');
  });

  it.each([
    ['ImagePullBackOff', { containerStatuses: [{ state: { waiting: { reason: 'ImagePullBackOff' } } }] }],
    ['Unschedulable', { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] }],
  ])('is reported with the reason %s', async (reason, status) => {
    const world = new World();
    world.pods = [{ ...pod('app-0', 'waits'), status }];
    await world.look({});
    expect(messageOf(world)).toBe(`0 of 1 nodes are ready; app-0 is not running (${reason})`);
  });
});
