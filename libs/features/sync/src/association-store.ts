/* Changes an association together with its indexes. */
import { keyPages } from '@coffer/core-records';
import type { ParsingReader } from '@coffer/core-records';
import { DueIndex, EMPTY } from '@coffer/core-scheduler';
import { loopShare } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import {
  DEFAULT_CONFIG,
  associationId,
  associations,
  config,
  destinations,
  names,
  parseSourceId,
  readerIn,
  sourceId,
  sources,
  viewIn,
} from './records.ts';
import type { Association, Config, Source, Target } from './records.ts';

export const DUE_PREFIX = 'core/sync/due/';

/** Each association is in one of these, so that neither retries nor periodic checks delay a change. */
export const DUE = {
  pending: new DueIndex(`${DUE_PREFIX}pending/`),
  retry: new DueIndex(`${DUE_PREFIX}retry/`),
  check: new DueIndex(`${DUE_PREFIX}check/`),
};

const PAGE = 128;
/** Each write of the secret marks them all. */
const DESTINATIONS_OF_SECRET_MAX = 200;

/** Reads the name of an entry of `DUE`. */
export function parseDueName(dueName: string): Target {
  const [namespaceId = '', type = '', name = '', ...source] = dueName.split('/');
  return { namespaceId, destination: `${type}/${name}`, ...parseSourceId(source.join('/')) };
}

export const readConfig = async (reader: ParsingReader): Promise<Config> =>
  (await config.get(readerIn(reader, ROOT_NAMESPACE.id))) ?? DEFAULT_CONFIG;

export const readAssociation = async (reader: ParsingReader, target: Target): Promise<Association | undefined> =>
  associations.get(readerIn(reader, target.namespaceId), associationId(target));

/** The associations of one secret. */
export async function associationsOf(reader: ParsingReader, source: Source): Promise<readonly [Target, Association][]> {
  const found: [Target, Association][] = [];
  for (const destination of (await sources.get(readerIn(reader, source.namespaceId), sourceId(source))) ?? []) {
    const target = { ...source, destination };
    const association = await readAssociation(reader, target);
    if (association) found.push([target, association]);
  }
  return found;
}

/** The rest of each key that begins with `prefix`, in pages. */
export async function* idPages(view: ReadableView, prefix: string, after = ''): AsyncGenerator<readonly string[]> {
  for await (const keys of keyPages(view, prefix, PAGE, after && `${after}\u0000`)) {
    await loopShare();
    yield keys.map((key) => key.slice(prefix.length));
  }
}

export const hasAny = async (view: ReadableView, prefix: string): Promise<boolean> =>
  (await view.list(prefix, { limit: 1 })).length > 0;

/** The associations of a destination, in pages. */
export async function* targetPages(
  reader: ParsingReader,
  namespaceId: string,
  destination: string,
  after = '',
): AsyncGenerator<readonly Target[]> {
  for await (const ids of idPages(readerIn(reader, namespaceId), associations.key(`${destination}/`), after))
    yield ids.map((id) => ({ namespaceId, destination, ...parseSourceId(id) }));
}

/** Lists the destination among those of the secret. @throws RequestError `bad-request` if there are too many */
export async function addSource(tx: Transaction, target: Target): Promise<void> {
  const view = viewIn(tx, target.namespaceId);
  const ids = (await sources.get(view, sourceId(target))) ?? [];
  if (ids.includes(target.destination)) return;
  if (ids.length >= DESTINATIONS_OF_SECRET_MAX)
    throw badRequest(`a secret can have at most ${String(DESTINATIONS_OF_SECRET_MAX)} destinations`);
  sources.put(view, sourceId(target), [...ids, target.destination]);
}

/** Stores the association, with its next attempt at `dueMs`. */
export function schedule(tx: Transaction, target: Target, association: Association, dueMs: number): void {
  const dueKey = indexOf(association).key(dueMs, `${target.namespaceId}/${associationId(target)}`);
  if (association.dueKey !== '') tx.delete(association.dueKey);
  tx.put(dueKey, EMPTY);
  associations.put(viewIn(tx, target.namespaceId), associationId(target), { ...association, dueKey });
}

/** Whether a change waits for an attempt, or for the store. */
export const isUnsettled = ({ isPending, copies, failures }: Association): boolean =>
  isPending || (failures.length === 0 && copies.some(({ isWaiting }) => isWaiting));

function indexOf(association: Association): DueIndex {
  if (association.failedAttempts > 0) return DUE.retry;
  return isUnsettled(association) ? DUE.pending : DUE.check;
}

/** Stores the association as changed. One that waits already keeps its place in the queue. */
export function markPending(tx: Transaction, target: Target, association: Association, nowMs: number): void {
  const marked = { ...association, revision: association.revision + 1, isPending: true };
  if (association.isPending) associations.put(viewIn(tx, target.namespaceId), associationId(target), marked);
  else schedule(tx, target, marked, nowMs);
}

/** Has the copies of an association deleted, and then the association. */
export async function beginRemoval(
  tx: Transaction,
  target: Target,
  association: Association,
  nowMs: number,
): Promise<void> {
  if (association.copies.length === 0) await forget(tx, target, association);
  else markPending(tx, target, { ...association, isRemoving: true }, nowMs);
}

/** Whether the deletions of its copies were sent, and only wait for the store to confirm them. */
export const isAlmostRemoved = ({ isRemoving, isPending, failures }: Association): boolean =>
  Boolean(isRemoving) && !isPending && failures.length === 0;

/** Deletes the records of an association, and nothing at the destination. */
export async function forget(tx: Transaction, target: Target, association: Association): Promise<void> {
  const view = viewIn(tx, target.namespaceId);
  tx.delete(association.dueKey);
  associations.delete(view, associationId(target));
  for (const { name } of association.copies) names.delete(view, `${target.destination}/${name}`);
  const others = (await sources.get(view, sourceId(target)))?.filter((id) => id !== target.destination) ?? [];
  if (others.length > 0) sources.put(view, sourceId(target), others);
  else sources.delete(view, sourceId(target));
  const destination = await destinations.get(view, target.destination);
  if (destination?.purge && !(await hasAny(view, associations.key(`${target.destination}/`))))
    destinations.delete(view, target.destination);
}
