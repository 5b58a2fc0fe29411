import { BarrierError, termOf } from '@coffer/barrier';
import type { OtherKeyring } from '@coffer/barrier';
import { decodeSnapshot } from '@coffer/cluster';
import type { StateRecord } from '@coffer/cluster';
import { parseFrozen } from '@coffer/core-records';
import { leaseIdOfKey } from '@coffer/core-leases';
import { SET_KEY } from '@coffer/replication';
import type { Fork, ReplicationSet, SavedState } from '@coffer/replication';
import type { LostObject } from '@coffer/sdk';
import { ComparedStates } from '../comparison/compared-states.ts';
import { mountOfKey } from '../comparison/describe-key.ts';
import { findDifferences } from '../comparison/differences.ts';
import type { Differences } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { PresentState, isHandled } from '../comparison/present-state.ts';
import { RecordDescriber, unknownRecord } from '../comparison/record-describer.ts';
import { withSafeRequest } from '../comparison/safe-request.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { assess } from './assessment.ts';
import { endedOnBoth } from './ended-on-both.ts';
import { withoutImpliedEndings } from './ended-tokens.ts';
import { movedRecordCheck } from './moved-records.ts';
import { OBJECTS_MAX, ObjectList } from './object-list.ts';
import { revokedSites } from './revoked-sites.ts';
import { digestOf, readReport } from './stored-report.ts';
import type { Report, StoredObject } from './stored-report.ts';

const ID_BYTES = 8;

/** The state that is about to replace this site's. */
export interface NewState {
  /** An encoded snapshot. */
  readonly contents: AsyncIterable<Uint8Array>;
  readonly keyring: OtherKeyring;
}

/** @param found gets the ciphertext of the replication set, which both sites always rewrite */
async function* pagesOf(
  contents: NewState['contents'],
  found: { set?: Uint8Array | undefined },
): AsyncGenerator<readonly StateRecord[]> {
  for await (const part of decodeSnapshot(contents)) {
    if (part.kind !== 'records') continue;
    found.set ??= part.records.find(([key]) => key === SET_KEY)?.[1];
    yield part.records;
  }
}

const parseSet = (bytes: Uint8Array | undefined): ReplicationSet | undefined =>
  bytes && (parseFrozen(bytes) as ReplicationSet);

async function countByMount({ written }: Fork, describer: RecordDescriber): Promise<Report['mounts']> {
  const mounts = new Map<string, Report['mounts'][number]>();
  for await (const [key, counts] of inTurns(written)) {
    const { namespace, mount } = await describer.locate(key);
    const path = mountOfKey(key) ? namespace + mount : mount;
    const { writes, deletes } = mounts.get(path) ?? { writes: 0, deletes: 0 };
    mounts.set(path, { path, writes: writes + counts.writes, deletes: deletes + counts.deletes });
  }
  return [...mounts.values()].sort((one, other) => (one.path < other.path ? -1 : 1));
}

async function listLeases({ written }: Fork, { byKey }: Differences): Promise<Record<'created' | 'ended', string[]>> {
  const [created, ended]: [string[], string[]] = [[], []];
  for await (const [key, { isInReplaced, surviving, isFromBeforeFork }] of inTurns(byKey)) {
    const id = leaseIdOfKey(key);
    if (id === undefined || !(written.has(key) || isFromBeforeFork)) continue;
    if (!surviving) created.push(id);
    if (!isInReplaced) ended.push(id);
  }
  return { created, ended };
}

function* gapsOf(fork: Fork, { isTruncated }: Differences): Generator<string> {
  const effect = 'The two states were compared, which misses the deletion of what the new primary has written since';
  if (fork.wal === undefined) yield `the clusters share no history, as after a snapshot restore. ${effect}`;
  else if (!fork.isLogComplete) yield `this cluster's log does not have all writes since the fork. ${effect}`;
  if (isTruncated) yield 'too many records differ: not all were compared';
}

/** Adds what is left of the report of an earlier failback. @returns why that one is incomplete */
async function carryOver(
  earlier: Report | undefined,
  deps: RollbackDeps,
  list: ObjectList,
): Promise<readonly string[]> {
  if (!earlier) return [];
  const { objects } = await assess(deps, earlier.objects);
  const handled = new Set(objects.filter(({ status }) => isHandled(status)).map(({ id }) => id));
  for (const object of earlier.objects) if (!handled.has(object.id)) list.add(object);
  const source = `an earlier report (${earlier.snapshotPath} on the node "${earlier.nodeId}")`;
  return [...earlier.incompleteReasons.map((reason) => `${source}: ${reason}`), ...(earlier.earlierReasons ?? [])];
}

async function compare(
  deps: RollbackDeps,
  { contents, keyring }: NewState,
  fork: Fork,
  saved: SavedState,
): Promise<Report> {
  const { raft, barrier, random } = deps;
  const { sharedTerm } = keyring;
  const found: { set?: Uint8Array } = {};
  const replaced = await PresentState.of(deps);
  const isMoved = await movedRecordCheck(raft, replaced, fork);
  const own = await raft.snapshot();
  const sides = { replaced: own.pages(), surviving: pagesOf(contents, found), isMoved };
  const differences = await findDifferences(sides, fork, sharedTerm).finally(() => own.close());
  const states = new ComparedStates(barrier, differences.byKey, keyring.decrypt);
  const describer = new RecordDescriber(replaced, states, fork);
  await describer.load();
  const set = parseSet(found.set && (await keyring.decrypt(SET_KEY, found.set)));
  const timeline = set?.history.find(({ start }) => start >= (fork.wal ?? 0)) ?? set?.history.at(-1);
  const promotedMs = timeline?.promotedMs ?? 0;
  const list = new ObjectList();
  const add = async (
    object: LostObject & Pick<StoredObject, 'isGone'>,
    key: string,
    surviving: Uint8Array | undefined,
  ): Promise<void> => {
    const id = Buffer.from(random.bytes(ID_BYTES)).toString('hex');
    list.add({
      ...object,
      // An earlier version may have granted more.
      ...(surviving && termOf(surviving) > sharedTerm && { paths: undefined, login: undefined, rights: undefined }),
      ...saved,
      ...(await describer.locate(key)),
      id,
      key,
      digest: digestOf(surviving),
      sharedTerm,
      promotedMs,
    });
  };
  const reasons = new Set(gapsOf(fork, differences));
  const earlierReasons = await carryOver(await readReport(barrier), deps, list);
  const describe: RecordDescriber['describe'] = (key, difference) =>
    describer.describe(key, difference).catch((error: unknown): readonly LostObject[] => {
      // One damaged record must not prevent the failback. The error's message could quote its plaintext.
      reasons.add('some records could not be read: they are listed with an error');
      return [{ ...unknownRecord(key, difference), details: { error: (error as Error).name } }];
    });
  for await (const [key, difference] of inTurns(differences.byKey)) {
    for (const object of await describe(key, difference))
      await add(withSafeRequest(object, difference, fork.written.has(key)), key, difference.surviving);
  }
  const hasMount = (uuid: string): boolean => describer.hasMount(uuid);
  for await (const [key, object] of endedOnBoth(raft, fork, differences, { describe, hasMount }))
    await add({ ...object, isGone: true }, key, undefined);
  for (const object of revokedSites(parseSet(await barrier.get(SET_KEY)), set)) await add(object, SET_KEY, found.set);
  const { created, ended } = await listLeases(fork, differences);
  if (list.omitted > 0) reasons.add(`the ${String(list.omitted)} least urgent objects are left out`);
  if (Math.max(created.length, ended.length) > OBJECTS_MAX) reasons.add('a list of leases is truncated');
  return {
    ...saved,
    forkWal: fork.wal ?? 0,
    mounts: await countByMount(fork, describer),
    leasesToRevoke: created.slice(0, OBJECTS_MAX),
    revocationsToRepeat: ended.slice(0, OBJECTS_MAX),
    incompleteReasons: [...reasons],
    earlierReasons,
    objects: withoutImpliedEndings(list.objects),
  };
}

/**
 * Works out what this site loses when it takes the new state. Its own state must not change meanwhile.
 *
 * @throws BarrierError, StorageError, RequestError `sealed`
 */
export async function buildReport(deps: RollbackDeps, state: NewState, fork: Fork, saved: SavedState): Promise<Report> {
  try {
    return await compare(deps, state, fork, saved);
  } catch (error) {
    // Another attempt would fail too, and the site would never replicate again.
    if (!(error instanceof BarrierError && error.code === 'corrupt')) throw error;
    const {
      objects = [],
      incompleteReasons: earlier = [],
      earlierReasons = [],
    } = (await readReport(deps.barrier)) ?? {};
    const incompleteReasons = [`nothing was compared: ${error.message}`, ...earlier];
    const lists = { mounts: [], leasesToRevoke: [], revocationsToRepeat: [] };
    return { ...saved, ...lists, forkWal: fork.wal ?? 0, objects, incompleteReasons, earlierReasons };
  }
}
