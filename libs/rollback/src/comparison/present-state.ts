import { isDeepStrictEqual } from 'node:util';
import { termOf } from '@coffer/barrier';
import type { PartServices } from '@coffer/core-parts';
import { keyPages, parseFrozen } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { MountEntry } from '@coffer/core-api';
import { mountOfRecord } from '@coffer/core-mounts';
import { policyDeletionCheck } from '@coffer/core-parts';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { EngineType, Infer, NamespaceRef } from '@coffer/sdk';
import type { objectShape } from '../failback/responses.ts';
import { digestOf, dismissalKey } from '../failback/stored-report.ts';
import type { StoredObject } from '../failback/stored-report.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { declarationOf } from './declarations.ts';
import type { Declaration } from './declarations.ts';
import { mountOfKey } from './describe-key.ts';
import { inTurns } from './in-turns.ts';
import { storedTerm } from './stored-term.ts';

const KEYS_PER_PAGE = 1000;

/** `changed`: the new primary has written the object itself, so only an operator can tell what is left to do. */
export type Status = 'open' | 'changed' | 'resolved' | 'dismissed';

export const isHandled = (status: Status): boolean => status === 'resolved' || status === 'dismissed';

/** An object as the API returns it. */
export type ShownObject = Infer<typeof objectShape> & Pick<StoredObject, 'impact'>;

/** This site's state as it is now, by which the objects of a report are judged. It is for one request. */
export class PresentState {
  readonly services: PartServices;
  /** Of all namespaces, by uuid. */
  readonly mounts: ReadonlyMap<string, MountEntry>;
  readonly namespaces: readonly NamespaceRef[];
  readonly #deps: RollbackDeps;
  readonly #whyDeletionMayGrant: (key: string) => Promise<string | undefined>;

  /** @throws RequestError `sealed` */
  static async of(deps: RollbackDeps): Promise<PresentState> {
    const services = deps.services();
    if (!services) throw new RequestError('sealed');
    const namespaces = await Array.fromAsync(services.namespaces.within(ROOT_NAMESPACE));
    const mounts = new Map<string, MountEntry>();
    for await (const entry of services.namespaces.mountsWithin(ROOT_NAMESPACE)) mounts.set(entry.uuid, entry);
    return new PresentState(deps, services, namespaces, mounts);
  }

  private constructor(
    deps: RollbackDeps,
    services: PartServices,
    namespaces: readonly NamespaceRef[],
    mounts: ReadonlyMap<string, MountEntry>,
  ) {
    this.#deps = deps;
    this.services = services;
    this.mounts = mounts;
    this.namespaces = namespaces;
    this.#whyDeletionMayGrant = policyDeletionCheck(deps.barrier, namespaces);
  }

  /** Every namespace has these mounts at the same paths. */
  builtInType(entry: MountEntry): EngineType | undefined {
    const live = this.services.router.mount(ROOT_NAMESPACE, prefixOf(entry));
    return live?.partOfCore ? live.type : undefined;
  }

  async typeOf(entry: MountEntry | undefined): Promise<EngineType | undefined> {
    if (!entry || entry.external) return undefined;
    const type = this.builtInType(entry) ?? (await this.#deps.plugins.engine(entry.table, entry.type));
    return type?.forOptions?.(entry.options) ?? type;
  }

  mountOf(key: string): MountEntry | undefined {
    return this.mounts.get(mountOfKey(key)?.uuid ?? '');
  }

  /** The storage key that a record has after an upgrade of its mount, if that is another one. */
  async upgradedKey(key: string): Promise<string | undefined> {
    const declared = declarationOf(key, await this.typeOf(this.mountOf(key)));
    const movesTo = declared?.kind.movesTo;
    return declared && movesTo && declared.root + movesTo + declared.name;
  }

  /** Returns a function that finds the declaration of any record at once. It loads the engines of all mounts. */
  async declarations(): Promise<(key: string) => Declaration | undefined> {
    const types = new Map<string, EngineType | undefined>();
    for await (const [uuid, entry] of inTurns(this.mounts)) types.set(uuid, await this.typeOf(entry));
    return (key) => declarationOf(key, types.get(mountOfKey(key)?.uuid ?? ''));
  }

  /** Whether the object of a record that is gone still exists under another key. */
  async #hasMoved(key: string): Promise<boolean> {
    const mount = mountOfRecord(key);
    if (mount) return this.mounts.has(mount.uuid);
    const upgraded = await this.upgradedKey(key);
    return upgraded !== undefined && (await this.#deps.raft.get(upgraded)) !== undefined;
  }

  async #recordStatus(object: StoredObject, nowMs: number): Promise<Status> {
    const { raft } = this.#deps;
    const { id, key, digest, sharedTerm, impact, change, expiresMs = Infinity } = object;
    if (await raft.get(dismissalKey(id))) return 'dismissed';
    if (expiresMs <= nowMs) return 'resolved';
    const ciphertext = await raft.get(key);
    if (!ciphertext) {
      if (await this.#hasMoved(key)) return 'changed';
      if (digest === '') return object.isGone ? 'resolved' : 'open';
      // A disabled object can come back enabled once its record is gone.
      return impact === 'access' && !object.resolvedBy ? 'resolved' : 'changed';
    }
    if (await this.#isRepeated(object)) return 'resolved';
    if (change === 'revoked') return 'open';
    const isUnchanged = digestOf(ciphertext) === digest && termOf(ciphertext) <= sharedTerm;
    return isUnchanged && !(await this.#hasNewContents(object)) ? 'open' : 'changed';
  }

  async #isRepeated({ key, resolvedBy }: StoredObject): Promise<boolean> {
    if (!resolvedBy) return false;
    const bytes = await this.#deps.barrier.get(key);
    const value = bytes && (parseFrozen(bytes) as Readonly<Record<string, unknown>>)[resolvedBy.member];
    if (Array.isArray(value)) return value.some((item) => isDeepStrictEqual(item, resolvedBy.item));
    return Boolean(value) && value !== resolvedBy.otherThan;
  }

  async #hasNewContents({ contents = [], sharedTerm }: StoredObject): Promise<boolean> {
    const { raft } = this.#deps;
    for (const prefix of contents)
      for await (const keys of keyPages(raft, prefix, KEYS_PER_PAGE))
        for await (const key of inTurns(keys)) if (((await storedTerm(raft, key)) ?? 0) > sharedTerm) return true;
    return false;
  }

  /** By its own record alone: see `assess`. */
  async show(object: StoredObject, nowMs = this.#deps.clock.nowMs()): Promise<ShownObject> {
    const { id, key, impact, type, name, change, details = {}, remedy } = object;
    const status = await this.#recordStatus(object, nowMs);
    const uuid = mountOfKey(key)?.uuid;
    // The mount may have moved, and another one may be at its former path.
    const entry = uuid === undefined ? undefined : this.mounts.get(uuid);
    const mount = entry ? prefixOf(entry) : object.mount;
    const repeat = status === 'open' && (entry || uuid === undefined) ? object.repeat : undefined;
    const caution = repeat && (await this.#whyDeletionMayGrant(key));
    return {
      id,
      status,
      impact,
      type,
      namespace: entry?.namespace.path ?? object.namespace,
      mount,
      name,
      change,
      details,
      remedy: caution ? `${caution} ${remedy}` : remedy,
      request: repeat && !caution ? { ...repeat, path: mount + repeat.path } : null,
      storage_key: key,
      snapshot_path: object.snapshotPath,
      node_id: object.nodeId,
    };
  }
}
