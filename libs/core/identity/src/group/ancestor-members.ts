import { mapInSlices } from '@coffer/kernel';
import type { NamespaceTree } from '@coffer/core-api';
import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction, Transactor } from '@coffer/storage';
import type { IndexReader } from '../reader.ts';
import type { Registered } from '../register.ts';
import { groupRegister, groupsById } from './groups.ts';
import { memberIds, subgroupIds } from './members.ts';
import { removeEntity, removeSubgroup } from './remove-member.ts';

export interface AncestorMembersDeps {
  readonly backend: IndexReader;
  readonly transactor: Transactor;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'lineage' | 'refuseEnding'>;
}

/** A member's record lists its groups, so one child namespace, with its descendants, may add only so many. */
const GROUPS_PER_CHILD_MAX = 1000;
const PAGE = 100;

/** Group members from ancestor namespaces. Membership only leads downwards, so no cycle spans namespaces. */
export class AncestorMembers {
  readonly #deps: AncestorMembersDeps;

  constructor(deps: AncestorMembersDeps) {
    this.#deps = deps;
  }

  /**
   * Whether an entity or a group may join a group of `namespace`.
   *
   * @param groupIds the groups that it is in already
   * @throws RequestError `bad-request` over the limit; `no-route` in a deleted namespace
   */
  async mayJoin(
    tx: Transaction,
    namespace: NamespaceRef,
    member: Registered,
    groupIds: readonly string[],
  ): Promise<boolean> {
    if (member.namespaceId === namespace.id) return true;
    const namespaces = this.#deps.namespaces();
    const home = await namespaces.byId(member.namespaceId);
    if (!home || !isWithin(namespace, home)) return false;
    await namespaces.refuseEnding(tx, namespace);
    if (groupIds.length < GROUPS_PER_CHILD_MAX) return true;
    const child = namespace.path.slice(0, namespace.path.indexOf('/', home.path.length) + 1);
    const owners = await mapInSlices(groupIds, (id) => namespaces.byId(namespaceIdOf(id)));
    if (owners.filter((owner) => owner?.path.startsWith(child)).length < GROUPS_PER_CHILD_MAX) return true;
    throw badRequest(
      `the member "${member.id}" is in ${String(GROUPS_PER_CHILD_MAX)} groups of "${child}", which is the limit`,
    );
  }

  /** From the root down to the parent. */
  async ancestorsOf({ id }: NamespaceRef): Promise<readonly NamespaceRef[]> {
    if (id === ROOT_NAMESPACE.id) return [];
    return [ROOT_NAMESPACE, ...(await this.#deps.namespaces().lineage(this.#deps.backend, id)).slice(0, -1)];
  }

  /** See `Identity.memberNamespaces`. */
  async namespacesOf(namespace: NamespaceRef): Promise<readonly NamespaceRef[]> {
    if (namespace.id === ROOT_NAMESPACE.id || (await this.#sharedGroupIds(namespace).next()).done) return [];
    return this.ancestorsOf(namespace);
  }

  /** See `Identity.removeAncestorMembers`. */
  async removeAll(namespace: NamespaceRef): Promise<void> {
    const { backend, transactor } = this.#deps;
    const kinds = [
      { list: memberIds, remove: removeEntity },
      { list: subgroupIds, remove: removeSubgroup },
    ];
    for await (const groupId of this.#sharedGroupIds(namespace))
      for (const { list, remove } of kinds) {
        const ids = (await list(backend, groupId)).filter((id) => namespaceIdOf(id) !== namespace.id);
        for (let at = 0; at < ids.length; at += PAGE)
          await transactor.run(async (tx) => {
            for (const id of ids.slice(at, at + PAGE)) await remove(tx, groupId, id);
          });
      }
  }

  async *#sharedGroupIds(namespace: NamespaceRef): AsyncGenerator<string> {
    const { backend } = this.#deps;
    for await (const ids of groupRegister.batches(backend, namespace.id, 'id', PAGE))
      for (const group of await groupsById(backend, ids)) if (group.hadAncestorMembers) yield group.id;
  }
}
