import { ApiError, ConnectionError } from '@coffer/api-client';
import type { V1ConfigMap, V1Pod, V1StatefulSet } from '@kubernetes/client-node';
import type { Clock, Log, Random } from '@coffer/kernel';
import { refusalBy } from '../cluster/cluster.ts';
import type { Cluster, Place, Stored } from '../cluster/cluster.ts';
import { mergeConditions } from '../cluster/conditions.ts';
import type { Finding } from '../cluster/conditions.ts';
import type { Events } from '../cluster/events.ts';
import { readSchedule, scheduleBackups } from './backups.ts';
import type { Schedule } from './backups.ts';
import { letLeave } from './departures.ts';
import { initialise } from './initialise.ts';
import { ClusterKeys } from './keys.ts';
import { canSpareOne } from './majority.ts';
import { lookAt } from './members.ts';
import type { Member } from './members.ts';
import { namesOf, selectorOf } from './names.ts';
import { STATEFUL_SET, objectsBeside, statefulSetOf, usesSealKey } from './objects.ts';
import { operatorToken } from './operator-token.ts';
import { checkNamesFree, isNodeOf } from './ownership.ts';
import { PlanError, checkUpgrade, newestVersion, readPlan } from './plan.ts';
import type { OwnImage, Plan } from './plan.ts';
import { nextToReplace, replace, rollOf } from './roll.ts';
import type { Roll } from './roll.ts';
import { hasOwnSeal, serverConfig } from './server-config.ts';
import { readiness, statusOf } from './status.ts';
import { readServerTls } from './tls.ts';
import type { ServerTls } from './tls.ts';
import { VAULT_SERVICE } from './vault-service.ts';
import type { VaultService, VaultServiceStatus } from './vault-service.ts';

const POD = { apiVersion: 'v1', kind: 'Pod' } as const;
const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' } as const;
const REST_MS = 10_000;
const BUSY_MS = 2000;

export interface VaultServicesWorld {
  readonly cluster: Cluster;
  readonly events: Events;
  readonly image: OwnImage;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** What one look at a cluster works with. */
interface Look {
  readonly service: Stored<VaultService>;
  readonly plan: Plan;
  readonly tls: ServerTls | undefined;
  readonly members: readonly Member[];
  readonly active: Member | undefined;
  /** The operator's own; undefined where nobody leads, or it could not be made. */
  readonly token: string | undefined;
}

/** Makes clusters what their VaultServices say. What a mistaken one names runs on as it is. */
export class VaultServices {
  readonly #world: VaultServicesWorld;
  readonly #keys: ClusterKeys;

  constructor(world: VaultServicesWorld) {
    this.#world = world;
    this.#keys = new ClusterKeys(world.cluster, world.random);
  }

  /** @returns when to look again, in milliseconds; undefined where there is no such resource */
  async look(place: Place): Promise<number | undefined> {
    const service = await this.#world.cluster.read<VaultService>(VAULT_SERVICE, place);
    if (!service || service.metadata.deletionTimestamp) return undefined;
    try {
      return await this.#follow(service);
    } catch (error) {
      const refusal = refusalOf(error);
      if (!refusal) throw error;
      const others = (service.status?.conditions ?? []).filter(({ type }) => type !== refusal.type);
      await this.#tell(service, {}, [refusal, ...others.map((each) => withoutEvidence(each, refusal))]);
      return REST_MS;
    }
  }

  async #follow(service: Stored<VaultService>): Promise<number> {
    const { cluster } = this.#world;
    const place = placeOf(service);
    const plan = readPlan(service.spec, this.#world.image, await cluster.isOpenShift());
    const current = await cluster.read<V1StatefulSet>(STATEFUL_SET, place);
    const tls = await readServerTls(cluster, place.namespace, plan.tls);
    const schedule = await readSchedule(cluster, place.namespace, plan.backup);
    const labelled = await cluster.list<V1Pod>(POD, place.namespace, selectorOf(place));
    const pods = labelled.filter((pod) => isNodeOf(place, pod));
    const members = await lookAt(pods, tls);
    const version = newestVersion(service.status?.version ?? '', runningImages(members));
    checkUpgrade(version, plan.image);
    const active = members.find(({ state }) => state === 'active');
    const token = active && (await operatorToken(place, active.client, this.#keys));
    const look = { service, plan, tls, members, active, token };
    const applied = await this.#apply(look, current);
    const isNew = await this.#begin(look);
    const roll = rollOf(applied, members);
    const findings: Finding[] = [{ type: 'Accepted', status: 'True', reason: 'Followed', message: `as ${plan.image}` }];
    const ready = readiness(place, members, plan.nodes, roll);
    findings.push(ready, ...(active && !token ? [lockedOut(place)] : []));
    const status = statusOf(place, members, roll, isNew || (service.status?.initialized ?? false));
    if (roll) await this.#replaceOne(look, roll, status.initialized);
    const backupSchedule = await this.#backUp(look, schedule, findings);
    await this.#tell(service, { ...status, version, backupSchedule }, findings);
    const isSettled = !isNew && ready.status === 'True' && roll?.outdated.length === 0 && members.length === plan.nodes;
    return isSettled ? REST_MS : BUSY_MS;
  }

  async #apply(look: Look, current: Stored<V1StatefulSet> | undefined): Promise<Stored<V1StatefulSet>> {
    const { service, plan, tls } = look;
    const place = placeOf(service);
    const userText = await this.#userConfig(place, plan);
    const config = serverConfig(place, plan, tls, userText);
    const isSealedByUser = hasOwnSeal(userText);
    const hasData = service.status?.initialized ?? false;
    const replicas = current?.spec?.replicas ?? plan.nodes;
    const wanted = { owner: service, plan, tls, config, userText, hasOwnSeal: isSealedByUser, replicas };
    await checkNamesFree(this.#world.cluster, place, [statefulSetOf(wanted), ...objectsBeside(wanted)]);
    if (hasData && current && usesSealKey(current) === isSealedByUser)
      throw new PlanError(
        'SealChangeRefused',
        `spec.configMapName: expected ${isSealedByUser ? 'no' : 'a'} seal in vault.hcl, as before: a different seal cannot decrypt the existing data`,
      );
    if (!isSealedByUser) await this.#keys.ensureSealKey(place, hasData);
    // No member leaves for a resource that Kubernetes refuses.
    if (plan.nodes < replicas) await this.#world.cluster.apply(statefulSetOf(wanted), { isTrial: true });
    const blueprint = { ...wanted, replicas: await this.#replicas(look, replicas) };
    // Where Kubernetes refuses it, a pod that restarts has to find the configuration that it had.
    const applied = await this.#world.cluster.apply(statefulSetOf(blueprint));
    for (const object of objectsBeside(blueprint)) await this.#world.cluster.apply(object);
    return applied;
  }

  async #userConfig({ namespace }: Place, { configMapName }: Plan): Promise<string> {
    if (!configMapName) return '';
    const found = await this.#world.cluster.read<V1ConfigMap>(CONFIG_MAP, { namespace, name: configMapName });
    const text = found?.data?.['vault.hcl'];
    if (text === undefined)
      throw new PlanError('ConfigMissing', `spec.configMapName: expected a ConfigMap ${configMapName} with vault.hcl`);
    return text;
  }

  async #replicas({ service, plan, members, active, token }: Look, current: number): Promise<number> {
    const pods = { name: service.metadata.name, current, wanted: plan.nodes, members };
    if (plan.storage.kind !== 'raft') return plan.nodes;
    if (active && token) return letLeave(pods, active.client, token);
    if (current <= plan.nodes) return plan.nodes;
    throw new PlanError(
      'CannotShrink',
      'spec.nodes: members are removed one at a time, which requires an available cluster',
    );
  }

  /** Initialises a cluster once all of its nodes are there: each joins the one that is first. */
  async #begin({ service, plan, members }: Look): Promise<boolean> {
    const isReady = members.length >= plan.nodes && members.every(({ state }) => state === 'uninitialized');
    const [first] = members;
    if (!first || !isReady) return false;
    if (service.status?.initialized)
      throw new PlanError(
        'DataMissing',
        'the nodes have lost their data: restore the volumes, or create a new cluster',
      );
    await initialise(placeOf(service), first.client, this.#keys, this.#world.log);
    return true;
  }

  async #replaceOne({ plan, members, active, token }: Look, roll: Roll, isInitialized: boolean): Promise<void> {
    const { cluster, log } = this.#world;
    const next = nextToReplace(roll, members, plan.nodes, isInitialized);
    if (!next) return;
    const isMissed = next.isReady && plan.storage.kind === 'raft';
    if (isMissed && active && token && !(await canSpareOne(plan.nodes, active.client, token))) return;
    await replace(next, members.length - 1, token, cluster, log);
  }

  /** @returns the mark of the schedule that the cluster has */
  async #backUp(look: Look, schedule: Schedule | undefined, findings: Finding[]): Promise<string> {
    const { service, plan, active, token } = look;
    const before = service.status?.backupSchedule ?? '';
    if (plan.storage.kind !== 'raft' || !active || !token) return before;
    const { mark, finding } = await scheduleBackups(schedule, before, active.client, token);
    if (finding) findings.push(finding);
    return mark;
  }

  async #tell(
    service: Stored<VaultService>,
    status: Partial<VaultServiceStatus>,
    findings: readonly Finding[],
  ): Promise<void> {
    const { cluster, events, clock } = this.#world;
    const { generation = 0 } = service.metadata;
    const now = new Date(clock.nowMs()).toISOString().replace(/\.\d+/, '');
    const { conditions, changed } = mergeConditions(service.status?.conditions ?? [], findings, generation, now);
    await cluster.setStatus(VAULT_SERVICE, service.metadata, { ...status, observedGeneration: generation, conditions });
    await events.tell({ ...VAULT_SERVICE, metadata: service.metadata }, changed);
  }
}

const lockedOut = (place: Place): Finding => ({
  type: 'Managed',
  status: 'False',
  reason: 'TokenRefused',
  message: `the operator has no valid token and cannot manage members or backups: put a root token into Secret ${namesOf(place).initialKeys}, as root-token, until the operator has created its own`,
});

/** A refusal ends a look early, so what an earlier look found out about the cluster may no longer hold. */
function withoutEvidence(former: Finding, refusal: Finding): Finding {
  if (former.type !== 'Ready' && former.type !== 'BackedUp') return former;
  const message = `not checked while ${refusal.type} is False`;
  return { type: former.type, status: 'Unknown', reason: 'NotChecked', message };
}

const runningImages = (members: readonly Member[]): readonly string[] =>
  members.filter(({ state }) => state !== 'silent').map(({ pod }) => pod.spec?.containers[0]?.image ?? '');

const placeOf = ({ metadata: { namespace, name } }: Stored<VaultService>): Place => ({ namespace, name });

/** What the resource's author, or who runs the cluster, should know. @returns undefined for other failures */
function refusalOf(error: unknown): Finding | undefined {
  if (error instanceof PlanError)
    return { type: 'Accepted', status: 'False', reason: error.reason, message: error.message };
  if (error instanceof ApiError || error instanceof ConnectionError)
    return { type: 'Ready', status: 'False', reason: 'NodeRefused', message: error.message.replaceAll(/\s+/g, ' ') };
  return refusalBy(error, 'Accepted');
}
