import { MountView, ReadOnlyMountView, keyPages, placeOf } from '@coffer/core-records';
import type { ParsingReader } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { collection, singleton } from '@coffer/sdk';
import type { ReadableView, StorageView, Tasks } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { RotationDeps } from './deps.ts';
import { nextRotationMs, nextToCheck, withValues } from './rotation.ts';
import type { Rotation, Source } from './rotation.ts';
import { revocationTask, rotationTask, systemMount, taskNameOf } from './work.ts';

/** Within a namespace, followed by the mount's accessor and the secret's name. */
export const RECORDS_PREFIX = 'sys/secret-rotations/';
/** The indexes are for all namespaces. */
export const INDEXES_PREFIX = 'core/secret-rotations/';
const PAGE_SIZE = 256;

/** Records by their whole key. */
const records = collection<Rotation>('');
/** The key of each record, by the rotation's ID. */
const keysById = collection<string>(`${INDEXES_PREFIX}id/`);
/** The same for the rotations that raise a condition. */
const keysWithCondition = collection<string>(`${INDEXES_PREFIX}condition/`);
/** When the state last went back in time, by a restore or a promotion without a handover. */
const rolledBack = singleton<number>(`${INDEXES_PREFIX}rolled-back`);

const prefixOf = (namespaceId: string): string => placeOf(namespaceId) + RECORDS_PREFIX;
const keyOf = ({ namespace, accessor, name }: Source): string => `${prefixOf(namespace.id)}${accessor}/${name}`;
const viewOf = (reader: ParsingReader): ReadableView => new ReadOnlyMountView(reader, '');

const raisesCondition = ({ failure, formerValues }: Rotation): boolean =>
  failure !== undefined || formerValues.some((former) => former.failure !== undefined || former.status !== 'overlap');

/** The whole store, and the tasks of the `sys/` mount in it. */
interface Store {
  readonly view: StorageView;
  readonly tasks: Tasks;
}

/** @param view covers the whole store */
export async function rotationById(view: Pick<ReadableView, 'getJson'>, id: string): Promise<Rotation | undefined> {
  const key = await view.getJson<string>(keysById.key(id));
  return key === undefined ? undefined : view.getJson<Rotation>(key);
}

async function removeRotation(store: Store, rotation: Rotation): Promise<void> {
  const { view } = store;
  records.delete(view, keyOf(rotation));
  keysById.delete(view, rotation.id);
  keysWithCondition.delete(view, rotation.id);
  await rotationTask.cancel(store, view, taskNameOf(rotation));
  await revocationTask.cancel(store, view, taskNameOf(rotation));
}

/** See `RotationStore.put`. */
export async function writeRotation(
  store: Store,
  before: Rotation | undefined,
  rotation: Rotation,
  nowMs: number,
): Promise<void> {
  const { view } = store;
  const key = keyOf(rotation);
  const name = taskNameOf(rotation);
  const isOver = rotation.isUnset && rotation.formerValues.length === 0;
  if (before && (isOver || keyOf(before) !== key || taskNameOf(before) !== name)) await removeRotation(store, before);
  if (isOver) return;

  records.put(view, key, withValues(rotation, []));
  keysById.put(view, rotation.id, key);
  if (raisesCondition(rotation)) keysWithCondition.put(view, rotation.id, key);
  else if (before && raisesCondition(before)) keysWithCondition.delete(view, rotation.id);

  const rotationMs = nextRotationMs(rotation, nowMs);
  if (rotationMs === undefined) await rotationTask.cancel(store, view, name);
  else await rotationTask.at(store, view, name, rotationMs);
  const checkMs = nextToCheck(rotation)?.checkMs;
  if (checkMs === undefined) await revocationTask.cancel(store, view, name);
  else await revocationTask.at(store, view, name, checkMs);
}

/** Stores rotations, and keeps their indexes and tasks in step with them. */
export class RotationStore {
  readonly #deps: Pick<RotationDeps, 'barrier' | 'clock' | 'router' | 'transactor'>;

  constructor(deps: RotationDeps) {
    this.#deps = deps;
  }

  async at(source: Source, reader: ParsingReader = this.#deps.barrier): Promise<Rotation | undefined> {
    return records.get(viewOf(reader), keyOf(source));
  }

  byId(id: string, reader: ParsingReader = this.#deps.barrier): Promise<Rotation | undefined> {
    return rotationById(viewOf(reader), id);
  }

  /** The rotations of a namespace, or of one of its mounts. */
  async *in(namespaceId: string, accessor?: string): AsyncGenerator<Rotation> {
    const { barrier } = this.#deps;
    const prefix = prefixOf(namespaceId) + (accessor === undefined ? '' : `${accessor}/`);
    for await (const keys of keyPages(barrier, prefix, PAGE_SIZE))
      for (const key of keys) {
        await loopShare();
        const rotation = await records.get(viewOf(barrier), key);
        if (rotation) yield rotation;
      }
  }

  /** The rotations of all namespaces. */
  all(): AsyncGenerator<Rotation> {
    return this.#indexed(keysById.prefix);
  }

  withConditions(): AsyncGenerator<Rotation> {
    return this.#indexed(keysWithCondition.prefix);
  }

  async *#indexed(prefix: string): AsyncGenerator<Rotation> {
    for await (const keys of keyPages(this.#deps.barrier, prefix, PAGE_SIZE))
      for (const key of keys) {
        await loopShare();
        const rotation = await this.byId(key.slice(prefix.length));
        if (rotation) yield rotation;
      }
  }

  /**
   * Stores a rotation, and schedules its next work. One that is unset and has no former value is deleted.
   *
   * @param before the stored record, as this transaction has read it
   */
  async put(tx: Transaction, before: Rotation | undefined, rotation: Rotation): Promise<void> {
    const { context } = systemMount(this.#deps);
    await writeRotation(
      { view: new MountView(tx, ''), tasks: context.tasks },
      before,
      rotation,
      this.#deps.clock.nowMs(),
    );
  }

  remove(tx: Transaction, rotation: Rotation): Promise<void> {
    return removeRotation({ view: new MountView(tx, ''), tasks: systemMount(this.#deps).context.tasks }, rotation);
  }

  /** Records that the state may lack writes that were acknowledged. */
  async noteRollback(): Promise<void> {
    const { done: hasNone } = await this.all().next();
    if (hasNone) return;
    await this.#deps.transactor.run((tx) => rolledBack.put(new MountView(tx, ''), this.#deps.clock.nowMs()));
  }

  async wasRolledBackSince(timeMs: number): Promise<boolean> {
    return ((await rolledBack.get(viewOf(this.#deps.barrier))) ?? -Infinity) >= timeMs;
  }

  /** Changes the newest record in a transaction of its own. @returns false if there is none */
  change(id: string, change: (rotation: Rotation, tx: Transaction) => Rotation | Promise<Rotation>): Promise<boolean> {
    return this.#deps.transactor.run(async (tx) => {
      const before = await this.byId(id, tx);
      if (before) await this.put(tx, before, await change(before, tx));
      return before !== undefined;
    });
  }
}
