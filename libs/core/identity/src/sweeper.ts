import { namespaceIdOf } from '@coffer/core-records';
import { DueQueue } from '@coffer/core-scheduler';
import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { entitiesById, entityAliases, putEntity, putGroupIds } from './entities.ts';
import { goneIndex, goneOf, isMarkedGone, unmarkGone } from './gone.ts';
import type { Gone } from './gone.ts';
import { dropFormerMembers, removeAlias } from './group/alias-members.ts';
import { deleteGroup, groupAliases, groupById, groupsById } from './group/groups.ts';
import type { NamedRecords } from './named-records.ts';
import { accessLogins, accessSources, grants } from './oidc/provider/records.ts';
import { forgetMemberChanges, memberIds, setMember } from './group/members.ts';
import type { StoredEntity } from './records.ts';
import { scimClients, scimGroups, scimUsers } from './scim/records.ts';

export interface SweeperDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  /** Removes an entity with all that is its own. */
  readonly removeEntity: (tx: Transaction, entity: StoredEntity) => Promise<void>;
}

/** Entities and groups of one transaction: it may hold up logins. */
const PAGE = 128;

/** Removes what groups and mounts that are gone left behind: on the active node, in small steps. */
export class Sweeper {
  readonly #transactor: Transactor;
  readonly #removeEntity: SweeperDeps['removeEntity'];
  readonly #queue: DueQueue;

  constructor({ backend, transactor, clock, log, removeEntity }: SweeperDeps) {
    this.#transactor = transactor;
    this.#removeEntity = removeEntity;
    this.#queue = new DueQueue({
      reader: backend,
      clock,
      log,
      index: goneIndex,
      settle: (name, dueMs) => this.#sweep(goneOf(name), dueMs),
    });
  }

  start(): void {
    this.#queue.start();
  }

  stop(): void {
    this.#queue.stop();
  }

  applied(batch: AppliedBatch): void {
    this.#queue.applied(batch);
  }

  async #sweep(gone: Gone, dueMs: number): Promise<void> {
    const step = STEPS[gone.what];
    for (let isDone = false; !isDone;)
      isDone = await this.#transactor.run(async (tx) => {
        // An import may have brought it back.
        if (!(await isMarkedGone(tx, gone, dueMs))) return true;
        if (await step(tx, gone.id, this.#removeEntity)) return false;
        unmarkGone(tx, gone, dueMs);
        return true;
      });
  }
}

async function dropMembers(tx: Transaction, groupId: string): Promise<boolean> {
  const group = await groupById(tx, groupId);
  if (group?.aliasVersion) return dropFormerMembers(tx, group);
  const ids = await memberIds(tx, groupId, PAGE);
  for (const id of ids) setMember(tx, groupId, id, false);
  for (const entity of await entitiesById(tx, ids))
    putGroupIds(
      tx,
      entity,
      entity.groupIds.filter((id) => id !== groupId),
    );
  if (ids.length === 0) await forgetMemberChanges(tx, groupId);
  return ids.length > 0;
}

async function dropAliases(tx: Transaction, mountId: string): Promise<boolean> {
  const namespaceId = namespaceIdOf(mountId);
  const [accessor = ''] = mountId.split('.', 1);
  const entityIds = await entityAliases.someOfMount(tx, namespaceId, accessor, PAGE);
  for (const entity of await entitiesById(tx, [...new Set(entityIds)])) {
    const aliases = entity.aliases.filter(({ mountAccessor }) => mountAccessor !== accessor);
    await putEntity(tx, { ...entity, aliases }, entity);
  }
  const groupIds = await groupAliases.someOfMount(tx, namespaceId, accessor, PAGE);
  for (const id of groupIds) {
    const group = await groupById(tx, id);
    if (group) await removeAlias(tx, group);
  }
  return entityIds.length + groupIds.length > 0;
}

function dropRecord(tx: Transaction, records: NamedRecords<unknown>, id: string): false {
  const [namespaceId = '', name = ''] = id.split('/');
  records.delete(tx, namespaceId, name);
  return false;
}

async function dropDirectory(tx: Transaction, id: string, removeEntity: SweeperDeps['removeEntity']): Promise<boolean> {
  const [namespaceId = '', name = ''] = id.split('/');
  const client = await scimClients.get(tx, namespaceId, name);
  if (!client) return false;
  const users = await entitiesById(tx, await scimUsers.ids(tx, client.id, PAGE));
  for (const user of users) {
    await removeEntity(tx, user);
    scimUsers.strike(tx, user);
  }
  const groups = await groupsById(tx, await scimGroups.ids(tx, client.id, PAGE));
  for (const group of groups) {
    await deleteGroup(tx, group);
    scimGroups.strike(tx, group);
  }
  if (users.length + groups.length > 0) return true;
  scimClients.delete(tx, namespaceId, name);
  return false;
}

type Step = (tx: Transaction, id: string, removeEntity: SweeperDeps['removeEntity']) => MaybePromise<boolean>;

/** Steps of removal: each tells whether there was anything. */
const STEPS: Readonly<Record<Gone['what'], Step>> = {
  group: dropMembers,
  mount: dropAliases,
  grant: (tx, id) => dropRecord(tx, grants, id),
  'access-login': (tx, id) => {
    dropRecord(tx, accessSources, id);
    return dropRecord(tx, accessLogins, id);
  },
  'scim-client': dropDirectory,
};
