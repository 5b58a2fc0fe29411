/* Compares a secret with its copies. An attempt applies the result, and a preview shows it. */
import { hash } from 'node:crypto';
import { loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { CopyHistory, NamespaceRef, ReadableView, RemoteSecret, SecretWrite, SyncedValue } from '@coffer/sdk';
import { DESTINATION_TYPES, SecretBusy, enabledVersion } from '@coffer/secret-store';
import type { Connection } from './connections.ts';
import { attributed, ownVersions, wasEdited } from './copy-states.ts';
import { namerOf } from './naming.ts';
import { actionToDelete, actionToWrite, changedError } from './ownership.ts';
import type { Action } from './ownership.ts';
import { afterRead, isStale, shownVersion } from './read-lag.ts';
import { leftCopies, names, sourceId } from './records.ts';
import type { Association, Copy, Destination, SubKey, Target } from './records.ts';

/** Each copy is part of the association's record, which each write stores again. */
const KEYS_MAX = 250;
const KEY_LENGTH_MAX = 512;

export interface PlanInput {
  readonly namespace: NamespaceRef;
  readonly target: Target;
  readonly destination: Destination;
  readonly association: Association;
  readonly connection: Connection;
  /** Undefined: no copy should remain. */
  readonly value: SyncedValue | undefined;
  /** See `NameState`. */
  readonly mayBeStale: boolean;
  readonly clock: Clock;
}

/** One name at the destination. With neither `write` nor `error`, its copy is obsolete. */
export interface Item {
  readonly key: SubKey;
  readonly name: string;
  readonly copy: Copy | undefined;
  readonly write?: SecretWrite & { readonly digest: string };
  readonly error?: RequestError;
}

/** An item after a read of the destination, with its record brought up to date. */
export interface ReadItem extends Item {
  readonly remote: RemoteSecret | undefined;
  /** The read does not show the last change yet. */
  readonly isStale: boolean;
}

export const shortHash = (...parts: readonly unknown[]): string => hash('sha256', JSON.stringify(parts)).slice(0, 24);

const ownerOf = ({ destination, association }: PlanInput): string =>
  `${destination.owner}-${shortHash(association.id)}`;

/** Whether no copy should remain, whatever the secret holds. */
export const isBeingRemoved = ({ association, destination }: Pick<PlanInput, 'association' | 'destination'>): boolean =>
  association.isRemoving || destination.purge !== undefined;

/** The keys that get a copy. @throws RequestError `bad-request` if there are too many */
export function keysOf({ granularity }: Pick<Association, 'granularity'>, value: SyncedValue | undefined): SubKey[] {
  if (!value) return [];
  if (granularity === 'secret-path') return [null];
  const keys = Object.keys(value.data);
  if (keys.length > KEYS_MAX || keys.some((key) => key.length > KEY_LENGTH_MAX))
    throw badRequest(
      `granularity secret-key takes up to ${String(KEYS_MAX)} keys of ${String(KEY_LENGTH_MAX)} characters: ` +
        'split the secret, or use secret-path',
    );
  return keys;
}

const collision = (name: string, other: string): RequestError =>
  badRequest(`"${name}" is also the name of ${other} at this destination: rename one, or change secret_name_template`);

/** Settings such as tags and visibility reach a copy with its next write, so they count as part of its value. */
function settingsDigest({ type, settings }: Destination): string {
  const fields = Object.entries(DESTINATION_TYPES[type]?.fields ?? {});
  return shortHash(fields.flatMap(([name, { secret }]) => (secret ? [] : (settings[name] ?? []))));
}

/** The writes, and then the deletions: a renamed copy is never missing. */
export async function itemsOf(input: PlanInput): Promise<readonly Item[]> {
  const { namespace, target, destination, association, connection } = input;
  const { namedAfter, mountPath } = association;
  const nameOf = await namerOf(association, { ...target, ...namedAfter, namespace, mountPath });
  const obsolete = new Map(association.copies.map((copy) => [copy.name, copy]));
  const { settings, removedTags } = destination;
  const common = { owner: ownerOf(input), tags: settings.custom_tags ?? {}, removedTags };
  const salt = association.id + settingsDigest(destination);
  // Of two keys with one name, that which has a copy keeps it.
  const written = new Set(association.copies.map(({ key }) => key));
  const keys = keysOf(association, input.value).sort((a, b) => Number(written.has(b)) - Number(written.has(a)));
  const items: Item[] = [];
  for (const key of keys) {
    await loopShare();
    let name = '';
    try {
      name = connection.type.normalizeName(nameOf(key));
      if (items.some((item) => item.name === name)) throw collision(name, 'another key of the secret');
      const data = key === null ? input.value?.data : input.value?.data[key];
      const value = typeof data === 'string' ? data : JSON.stringify(data);
      connection.type.checkValue(value);
      const write = { ...common, value, digest: shortHash(salt, key, value) };
      items.push({ key, name, copy: obsolete.get(name), write });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      items.push({ key, name, copy: obsolete.get(name), error });
    }
    obsolete.delete(name);
  }
  return [...items, ...[...obsolete.values()].map((copy) => ({ key: copy.key, name: copy.name, copy }))];
}

/** Whether an obsolete copy stays for now, because the one that replaces it could not be written. */
export const awaitsReplacement = (item: Item, failed: readonly Item[]): boolean =>
  !item.write &&
  !item.error &&
  failed.some(({ key, write, error }) => (write ?? error) && (key === item.key || key === null || item.key === null));

/** @throws RequestError `bad-request` if another association has the name */
export async function refuseTaken(view: ReadableView, target: Target, name: string): Promise<void> {
  const holder = await names.get(view, `${target.destination}/${name}`);
  if (holder !== undefined && holder !== sourceId(target)) throw collision(name, 'another secret');
}

export const historyOf = (input: PlanInput, copy: Copy): CopyHistory => ({
  owner: ownerOf(input),
  sinceMs: input.association.createdMs,
  versions: ownVersions(copy),
  uncertainWrites: copy.uncertainWrites ?? [],
  writeCount: copy.writeCount,
  isAdopted: copy.isAdopted,
  wasEdited: wasEdited(copy),
});

/** Records an unknown version as ours if a write without a response has made it. */
async function attribute({ connection }: PlanInput, copy: Copy, version: string, signal: AbortSignal): Promise<Copy> {
  if (version === '' || copy.replaced?.includes(version) || ownVersions(copy).includes(enabledVersion(version)))
    return copy;
  for (const write of copy.uncertainWrites ?? [])
    if (await connection.read(signal, async (store, limit) => store.isResultOf?.(copy.name, version, write, limit)))
      return attributed(copy, write, version);
  return copy;
}

/** The record that a removed association has left for a name. @throws RequestError `bad-request` if it is taken */
async function inheritedCopy(view: ReadableView, target: Target, { key, name }: Item): Promise<Copy | undefined> {
  await refuseTaken(view, target, name);
  const left = await leftCopies.get(view, `${target.destination}/${name}`);
  // Any other secret must adopt it, which a policy can deny.
  return left?.source === sourceId(target) ? { ...left.copy, key, driftMs: undefined } : undefined;
}

/** Reads the state of an item at the destination. @throws RequestError */
export async function readItem(
  input: PlanInput,
  item: Item,
  view: ReadableView,
  signal: AbortSignal,
): Promise<ReadItem> {
  if (item.error) throw item.error;
  const before = item.copy ?? (await inheritedCopy(view, input.target, item));
  const nowMs = input.clock.nowMs();
  const remote = await input.connection.read(signal, (store, limit) => store.describe(item.name, limit));
  if (!before) return { ...item, remote, isStale: false };
  const obsoleteMs = item.write ? undefined : (before.obsoleteMs ?? nowMs);
  const copy = afterRead(
    await attribute(input, { ...before, obsoleteMs }, shownVersion(remote), signal),
    remote,
    nowMs,
  );
  return { ...item, copy, remote, isStale: isStale(copy, remote, nowMs) };
}

/** What the read alone calls for. @throws RequestError that says why nothing can be done */
export function actionOf(input: PlanInput, { key, name, copy, write, remote }: ReadItem): Action {
  const state = { name, copy, remote, owner: ownerOf(input), mayBeStale: input.mayBeStale };
  const mayAdopt = input.association.adopt.includes(key);
  return write ? actionToWrite(state, write.digest, mayAdopt) : actionToDelete(state, input.clock.nowMs());
}

/** How to delete a copy without destroying versions by others. @throws RequestError */
export async function deletionOf(input: PlanInput, copy: Copy, version: string, signal: AbortSignal): Promise<Action> {
  const [{ connection }, history] = [input, historyOf(input, copy)];
  const isShared = await connection.read(signal, async (store, limit) =>
    store.isShared?.(copy.name, version, history, limit),
  );
  if (!isShared) return 'delete';
  if (!history.versions.includes(enabledVersion(version))) throw changedError(copy);
  return connection.store.disable ? 'disable' : 'keep';
}

/** What an attempt would do with an item, once reads show its last change. @throws RequestError */
export async function expectedAction(input: PlanInput, item: ReadItem, signal: AbortSignal): Promise<Action> {
  const { copy, write, remote } = item;
  if (item.isStale && write) return write.digest === copy?.digest ? 'none' : 'update';
  if (item.isStale) throw new SecretBusy(`the destination does not show the last change of "${item.name}" yet`);
  const action = actionOf(input, item);
  return action === 'delete' && copy ? deletionOf(input, copy, shownVersion(remote), signal) : action;
}
