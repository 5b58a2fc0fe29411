/* Lets each kind of record carry over what a restore must not roll back. */
import type { RestoreContext, SharedMount } from '@coffer/core-api';
import { storagePrefixOf, tasksIn } from '@coffer/core-mounts';
import { hasNamespaceIn } from '@coffer/core-namespaces';
import { entityOfToken } from '@coffer/core-parts';
import { ReadOnlyMountView, isStaged, namespaceIdOfKey } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import { assert } from '@coffer/kernel';
import type { KeptObject } from '@coffer/sdk';
import { mountOfKey } from '../comparison/describe-key.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { readToken } from '../comparison/stored-tokens.ts';
import { comparisonFailure } from './rejections.ts';
import type { RestoreComparison } from './restore-comparison.ts';
import { isUnchangedMount } from './unchanged-mount.ts';

/** Something that a restore keeps, with the paths of its namespace and its mount. */
export type KeptEntry = KeptObject & Readonly<Record<'namespace' | 'mount', string>>;

type AddUnknown = RestoreContext['addUnknown'];

const hasEntity: RestoreContext['hasEntity'] = async (state, id) => (await entityOfToken(state, id)) !== undefined;

function contextOf({ deps, present, states, describer }: RestoreComparison, addUnknown: AddUnknown): RestoreContext {
  const unchanged = new Map<string, Promise<boolean>>();
  const sharedMount = async (id: string): Promise<SharedMount | undefined> => {
    const entries = describer.sharedEntries(id);
    if (!entries || isStaged(entries.replaced)) return undefined;
    const { replaced, surviving: entry } = entries;
    const root = storagePrefixOf(entry);
    // The barrier knows only the mounts that are loaded, and must wrap what is kept of any.
    if (entry.sealWrap && !present.builtInType(entry)) deps.barrier.wrapBelow(root);
    const views = { replaced: new ReadOnlyMountView(deps.barrier, root), surviving: states.writable(root) };
    return {
      entry,
      hasMoved: entry.namespace.id !== replaced.namespace.id || prefixOf(entry) !== prefixOf(replaced),
      type: await present.typeOf(replaced),
      isUnchanged: () => unchanged.getOrInsertComputed(entry.uuid, () => isUnchangedMount(entries, views)),
      ...views,
    };
  };
  return { sharedMount, readToken, hasEntity, addUnknown };
}

/** Runs the keeper of one record, if it has one and the snapshot has its mount or namespace. */
async function keep(comparison: RestoreComparison, context: RestoreContext, key: string): Promise<KeptObject | void> {
  const { deps, restore, states, declarationOf, isWrittenSince, nowMs } = comparison;
  const declared = declarationOf(key);
  if (!declared?.kind.keep) return;
  const isNewer = restore.newer === 'present' || (await isWrittenSince(key));
  const keeper = isNewer ? declared.kind.keep : declared.kind.keepInDoubt;
  if (!keeper) return;
  const whole = states.writable('');
  const place = mountOfKey(key);
  const isShared = place ? await context.sharedMount(place.uuid) : await hasNamespaceIn(whole, namespaceIdOfKey(key));
  if (!isShared) return;
  const { root, name } = declared;
  const owner = place ?? mountOfKey(restore.systemPrefix);
  assert(owner !== undefined, 'the system mount has a storage prefix like any other');
  const record = {
    key: key.slice(root.length),
    name,
    replaced: new ReadOnlyMountView(deps.barrier, root),
    surviving: states.writable(root),
    tasks: tasksIn(whole, owner.uuid, nowMs),
    isDescendant: restore.doubt === undefined,
    nowMs,
  };
  return keeper(record, context);
}

/** @throws as `comparisonFailure`, for the first record whose keeper fails */
export async function runKeepers(comparison: RestoreComparison, addUnknown: AddUnknown): Promise<readonly KeptEntry[]> {
  const context = contextOf(comparison, addUnknown);
  const kept: KeptEntry[] = [];
  for await (const key of inTurns(comparison.states.differences.keys()))
    try {
      const object = await keep(comparison, context, key);
      if (object) kept.push({ ...object, ...(await comparison.describer.locate(key)) });
    } catch (error) {
      throw comparisonFailure(error, key);
    }
  return kept;
}
