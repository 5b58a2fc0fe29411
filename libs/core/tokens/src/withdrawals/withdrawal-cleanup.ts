import type {
  Identity,
  LeaseEntry,
  LeasesByHolder,
  LeasesByToken,
  NamespaceTree,
  TokenEntry,
  TokensByPath,
} from '@coffer/core-api';
import { DueQueue } from '@coffer/core-scheduler';
import { inParallel, loopShare } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Lineage } from '../lineage.ts';
import type { TokenTaskDeps } from '../token-tasks.ts';
import { CLEANUP_INDEX, laneOfCleanup, parseCleanupTask } from './cleanup-tasks.ts';
import type { CleanupTask } from './cleanup-tasks.ts';
import type { SourceIndex } from './source-index.ts';
import type { WithdrawalRecords } from './withdrawal-records.ts';

export interface CleanupServices {
  readonly leases: () => LeasesByHolder & Pick<LeasesByToken, 'ofToken'> & TokensByPath;
  readonly identity: () => Pick<Identity, 'isBarred'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'within'>;
}

interface CleanupDeps extends TokenTaskDeps, CleanupServices {
  readonly records: WithdrawalRecords;
  readonly lineage: Lineage;
  readonly sourceIndex: SourceIndex;
  /** Finds a service token even if it is withdrawn or has expired: a corrected clock could make it valid again. */
  readonly storedToken: (saltedId: string) => MaybePromise<TokenEntry | undefined>;
  readonly revokeTree: (saltedId: string) => Promise<void>;
}

/** The tasks that share one search. A directory that deprovisions thousands of users must not cause as many. */
const TASKS_MAX = 1000;

/** Revokes what a withdrawal has ended. It runs on the active node, one search at a time in each namespace. */
export class WithdrawalCleanup {
  readonly queue: DueQueue;
  readonly #deps: CleanupDeps;

  constructor(deps: CleanupDeps) {
    const { backend, clock, log } = deps;
    this.#deps = deps;
    this.queue = new DueQueue({
      reader: backend,
      clock,
      log,
      index: CLEANUP_INDEX,
      laneOf: laneOfCleanup,
      placesOf: () => 1,
      settle: (name, dueMs) => this.#runFrom(CLEANUP_INDEX.key(dueMs, name)),
    });
  }

  /** Runs a task together with the later tasks of its lane. */
  async #runFrom(firstKey: string): Promise<void> {
    const { backend, transactor } = this.#deps;
    const laneOf = (key: string): string => laneOfCleanup(CLEANUP_INDEX.nameOf(key));
    const queued = await backend.keys({ from: firstKey, to: `${CLEANUP_INDEX.prefix}~`, limit: TASKS_MAX });
    if (queued[0] !== firstKey) return;
    const keys = queued.filter((key) => laneOf(key) === laneOf(firstKey));
    const tasks: CleanupTask[] = [];
    for (const key of keys) {
      const task = await backend.getParsed(key, parseCleanupTask);
      if (task) tasks.push(task);
    }
    await this.#revokeLeases(tasks.filter(({ revokesLeases }) => revokesLeases));
    for (const [namespaceId, own] of Map.groupBy(tasks, (task) => task.namespaceId))
      await this.#revokeTokens(namespaceId, own);
    await transactor.run((tx) => {
      for (const key of keys) tx.delete(key);
    });
  }

  async #revokeLeases(tasks: readonly CleanupTask[]): Promise<void> {
    if (tasks.length === 0) return;
    const withdrawnMs = new Map<string, number>();
    for (const task of tasks) for (const id of task.entityIds ?? []) withdrawnMs.set(id, task.withdrawnMs);
    const userEntityIds = new Set(tasks.flatMap((task) => task.userEntityIds ?? []));
    const matches = async (lease: LeaseEntry): Promise<boolean> => {
      const { batchToken } = lease;
      if (batchToken && !batchToken.sources && userEntityIds.has(batchToken.entityId)) return true;
      return this.#hasLostHolder(lease, withdrawnMs);
    };
    const leases = this.#deps.leases();
    const holderIds = [...withdrawnMs.keys(), ...userEntityIds, ...tasks.flatMap(({ sourceId }) => sourceId ?? [])];
    // A task from before data format 9 may not say what was withdrawn.
    const namesHolders = tasks.every(({ sourceId, entityIds }) => sourceId ?? entityIds);
    if (namesHolders && (await leases.hasHolderIndex())) return leases.revokeOfHolders(holderIds, matches);
    for (const namespaceId of await this.#namespacesOfHolders(tasks)) await leases.revokeMatching(namespaceId, matches);
  }

  /** The leases of batch tokens are indexed in the root namespace, wherever those tokens were issued. */
  async #namespacesOfHolders(tasks: readonly CleanupTask[]): Promise<ReadonlySet<string>> {
    const namespaces = this.#deps.namespaces();
    const found = new Set([ROOT_NAMESPACE.id]);
    for (const id of new Set(tasks.map(({ namespaceId }) => namespaceId))) {
      const namespace = await namespaces.byId(id);
      if (!namespace) continue;
      for await (const each of namespaces.within(namespace)) found.add(each.id);
    }
    return found;
  }

  /** @param withdrawnMs by entity ID: when it was disabled or deleted */
  async #hasLostHolder(lease: LeaseEntry, withdrawnMs: ReadonlyMap<string, number>): Promise<boolean> {
    const { backend, records, identity, storedToken } = this.#deps;
    // The lease of a batch token that has a parent names both.
    const stored = await storedToken(lease.saltedTokenId);
    const token = lease.batchToken ?? stored;
    if (!token) return false;
    if (await records.losesLeases(backend, token)) return true;
    const ofAncestors = stored ? [stored.entityId, ...(stored.ancestorEntityIds ?? [])] : [];
    for (const entityId of [token.entityId, token.actorId ?? '', ...ofAncestors]) {
      const sinceMs = withdrawnMs.get(entityId);
      if (sinceMs === undefined) continue;
      // An entity that was enabled again keeps the leases that it has obtained since.
      if (lease.issuedMs <= sinceMs || (await identity().isBarred(entityId))) return true;
    }
    return false;
  }

  async #revokeTokens(namespaceId: string, tasks: readonly CleanupTask[]): Promise<void> {
    const namespace = await this.#deps.namespaces().byId(namespaceId);
    if (!namespace) return;
    const searches = tasks.flatMap(({ sourceId, tokenPrefix }) => (tokenPrefix ? { sourceId, tokenPrefix } : []));
    await inParallel(this.#deps.sourceIndex.find(namespace, searches), (saltedId) => this.#revokeIfWithdrawn(saltedId));
  }

  /** A deleted role's token stays stored while it has leases: they end when it expires, or when somebody revokes it. */
  async #revokeIfWithdrawn(saltedId: string): Promise<void> {
    const { backend, records, storedToken, revokeTree } = this.#deps;
    await loopShare();
    const token = await storedToken(saltedId);
    if (!token || !(await records.isWithdrawn(backend, token))) return;
    if ((await records.losesLeases(backend, token)) || !(await this.#treeHasLeases(saltedId)))
      await revokeTree(saltedId);
  }

  async #treeHasLeases(saltedId: string): Promise<boolean> {
    if (await this.#hasLeases(saltedId)) return true;
    for await (const descendant of this.#deps.lineage.descendants(saltedId))
      if (await this.#hasLeases(descendant.saltedId)) return true;
    return false;
  }

  async #hasLeases(saltedId: string): Promise<boolean> {
    const leases = this.#deps.leases().ofToken(saltedId)[Symbol.asyncIterator]();
    const first = await leases.next();
    return !first.done;
  }
}
