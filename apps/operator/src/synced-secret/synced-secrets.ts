import { isDeepStrictEqual } from 'node:util';
import type { ClientSettings } from '@coffer/api-client';
import type { V1Secret } from '@kubernetes/client-node';
import { parseDurationSeconds } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { AccessFailure, secretMembers } from '@coffer/workload-access';
import type { WorkloadSessions } from '@coffer/workload-access';
import { mergeConditions } from '../cluster/conditions.ts';
import type { Finding } from '../cluster/conditions.ts';
import { refusalBy } from '../cluster/cluster.ts';
import type { Cluster, Place, Stored } from '../cluster/cluster.ts';
import type { Events } from '../cluster/events.ts';
import { loginOf } from './login-of.ts';
import type { Subscriptions } from './subscriptions.ts';
import { SYNCED_SECRET } from './synced-secret.ts';
import type { SyncedSecret } from './synced-secret.ts';

const SECRET = { apiVersion: 'v1', kind: 'Secret' } as const;
const INTERVAL = '1m';
const INTERVAL_MS_MIN = 5000;
/** A resource that is not in step, or lacks a subscription that it wants, is looked at so often at least. */
const UNWELL_MS_MAX = 60_000;
const LEASED = 'Leased';

export interface SyncedSecretsWorld {
  readonly cluster: Cluster;
  readonly events: Events;
  readonly sessions: WorkloadSessions;
  readonly subscriptions: Subscriptions;
  /** Of Coffer, for resources that name no server. */
  readonly server: ClientSettings;
  readonly clock: Clock;
  readonly log: Log;
}

/** Keeps Secrets in step with secrets of Coffer. One that cannot be read leaves its Secret as it is. */
export class SyncedSecrets {
  readonly #world: SyncedSecretsWorld;

  constructor(world: SyncedSecretsWorld) {
    this.#world = world;
  }

  /** @returns when to look again, in milliseconds; undefined for when it changes */
  async look(place: Place): Promise<number | undefined> {
    const { cluster, subscriptions } = this.#world;
    const resource = await cluster.read<SyncedSecret>(SYNCED_SECRET, place);
    if (!resource || resource.metadata.deletionTimestamp) {
      subscriptions.end(place);
      return undefined;
    }
    // Before the read: a change in between would be missed.
    const heard = resource.spec.instantUpdates ? await found('Subscribed', this.#subscribe(resource)) : undefined;
    const synced = await found('Synced', this.#sync(resource));
    const isLeased = synced.reason === LEASED;
    if (!heard || isLeased) subscriptions.end(place);
    await this.#tell(resource, heard && !isLeased ? [synced, heard] : [synced]);
    // Each read would make another user, or whatever the lease stands for.
    if (isLeased) return undefined;
    const isUnwell = synced.status === 'False' || heard?.status === 'False';
    return Math.min(intervalOf(resource), isUnwell ? UNWELL_MS_MAX : Infinity);
  }

  async #subscribe(resource: Stored<SyncedSecret>): Promise<Finding> {
    const { namespace, name } = resource.metadata;
    const path = pathOf(resource);
    await this.#world.subscriptions.follow({ namespace, name }, loginOf(resource, this.#world.server), path);
    return {
      type: 'Subscribed',
      status: 'True',
      reason: 'Listening',
      message: `subscribed to change events for ${path}`,
    };
  }

  async #sync(resource: Stored<SyncedSecret>): Promise<Finding> {
    const { path, target = {} } = resource.spec;
    const { namespace, name: own } = resource.metadata;
    const name = target.name ?? own;
    const there = await this.#world.cluster.read<V1Secret>(SECRET, { namespace, name });
    if (there && !there.metadata.ownerReferences?.some(({ uid }) => uid === resource.metadata.uid))
      throw new AccessFailure(
        'mistake',
        `Secret ${name} is not owned by this SyncedSecret: choose another name in spec.target.name`,
      );
    const login = loginOf(resource, this.#world.server);
    const headers = this.#world.subscriptions.takeHeaders(resource.metadata);
    const answer = await this.#world.sessions.ask(login, { method: 'GET', path: pathOf(resource), headers });
    if (answer.lease_id) {
      const message = `${path} is a leased secret, which cannot be synced: mount it with the CSI provider, or use the agent`;
      return { type: 'Synced', status: 'False', reason: LEASED, message };
    }
    const data = encoded(secretMembers(answer), target.keys, path);
    const type = target.type ?? 'Opaque';
    await this.#world.cluster.apply<V1Secret>({ ...SECRET, metadata: ownedBy(resource, name), type, data });
    return { type: 'Synced', status: 'True', reason: 'InStep', message: `Secret ${name} is in sync with ${path}` };
  }

  async #tell(resource: Stored<SyncedSecret>, findings: readonly Finding[]): Promise<void> {
    const { cluster, events, clock } = this.#world;
    const { generation = 0 } = resource.metadata;
    const now = new Date(clock.nowMs()).toISOString().replace(/\.\d+/, '');
    const before = resource.status?.conditions ?? [];
    const { conditions, changed } = mergeConditions(before, findings, generation, now);
    if (isDeepStrictEqual(conditions, before)) return;
    await cluster.setStatus(SYNCED_SECRET, resource.metadata, { conditions });
    await events.tell({ ...SYNCED_SECRET, metadata: resource.metadata }, changed);
  }
}

const REASONS = {
  mistake: 'Refused',
  denied: 'Denied',
  missing: 'SecretMissing',
  unavailable: 'Unavailable',
} as const;

/** What the work finds, or why it was refused. */
async function found(type: string, work: Promise<Finding>): Promise<Finding> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof AccessFailure)
      return { type, status: 'False', reason: REASONS[error.kind], message: error.message };
    const refusal = refusalBy(error, type);
    if (!refusal) throw error;
    return refusal;
  }
}

const pathOf = ({ spec }: SyncedSecret): string => spec.path.replace(/^\/?(v1\/)?/, '');

const ownedBy = ({ metadata }: Stored<SyncedSecret>, name: string) => ({
  name,
  namespace: metadata.namespace,
  ownerReferences: [
    {
      apiVersion: SYNCED_SECRET.apiVersion,
      kind: SYNCED_SECRET.kind,
      name: metadata.name,
      uid: metadata.uid,
      controller: true,
    },
  ],
});

/** In base64, as Kubernetes has them. @throws AccessFailure for a key that the secret has not */
function encoded(
  members: ReadonlyMap<string, unknown>,
  keys: Readonly<Record<string, string>> | undefined,
  path: string,
): Record<string, string> {
  const wanted = keys ? Object.entries(keys) : [...members.keys()].map((key) => [key, key] as const);
  return Object.fromEntries(
    wanted.map(([to, from]) => {
      const value = members.get(from);
      if (value === undefined) throw new AccessFailure('missing', `${path} has no key "${from}"`);
      return [to, Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)).toString('base64')];
    }),
  );
}

/** The schema has judged the form. */
const intervalOf = ({ spec }: SyncedSecret): number =>
  Math.max((parseDurationSeconds(spec.refreshInterval ?? INTERVAL) ?? 0) * 1000, INTERVAL_MS_MIN);
