import { inexactInPatch, patchProblem } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { ApiError, Cancelled, detailOf } from '../api/api-error.ts';
import { isSameState, mergedValues, rebaseSecret } from './secret-draft.ts';
import type { SecretDraft, Snapshot } from './secret-draft.ts';

/** One secret on the server. What the user may not do is undefined. All functions throw `ApiError`. */
export interface SecretStore {
  /** Reads the latest state, without its values where the user's policies allow that. */
  readonly readHead: (() => Promise<Snapshot>) | undefined;
  /** Reads a version with its values; by default the latest. */
  readonly read: ((version?: number) => Promise<Snapshot>) | undefined;
  /** Sends a JSON merge patch, if `patched` is still the secret's state. @returns the new version */
  readonly patch: ((patch: Values, patched: Snapshot) => Promise<number>) | undefined;
  /** Writes a whole secret, if `replaced` is still its state. @returns the new version */
  readonly write: (json: string, replaced: Snapshot) => Promise<number>;
}

/** A save writes, or it finds a change that the user has to see first. */
export type SaveResult = { readonly version: number } | { readonly rebased: SecretDraft };

/** Adds the values to a state, unless they are gone or the user does not get them. */
async function withValues(snapshot: Snapshot, { read }: SecretStore): Promise<Snapshot> {
  if (snapshot.values || !read) return snapshot;
  try {
    const found = await read(snapshot.version);
    return isSameState(snapshot, found) ? found : snapshot;
  } catch (error) {
    if (error instanceof Cancelled || (error instanceof ApiError && error.status === 403)) return snapshot;
    throw error;
  }
}

async function rebaseOn(draft: SecretDraft, latest: Snapshot, store: SecretStore): Promise<SecretDraft> {
  // A deletion removes every key, so the earlier values make no difference.
  const base = latest.exists ? await withValues(draft.base, store) : draft.base;
  return rebaseSecret({ ...draft, base }, await withValues(latest, store));
}

/** Reads the values of the base, to show them. If those are gone, the draft is rebased. @throws ApiError */
export async function loadValues(draft: SecretDraft, store: SecretStore): Promise<SecretDraft> {
  if (draft.base.values) return draft;
  if (!store.read) throw new ApiError(403, 'permission denied');
  // The page may still have the response of this read, which then takes no second approval.
  const latest = await store.read();
  const base = isSameState(draft.base, latest) ? latest : await withValues(draft.base, store);
  return base.values ? { ...draft, base } : rebaseSecret(draft, latest);
}

/** The edits as a patch, which needs no value of the other keys; undefined if the whole secret must be written. */
function patchOf({ base, edits, json }: SecretDraft, store: SecretStore): Values | undefined {
  if (!store.patch || !base.exists || json !== undefined) return undefined;
  const written = Object.fromEntries([...edits].filter(([, value]) => value !== undefined));
  const newKeys = Object.keys(written).filter((key) => base.names?.includes(key) === false);
  if (store.read && inexactInPatch(written, newKeys).length > 0) return undefined;
  const problem = patchProblem(written, newKeys, 'this secret');
  if (problem !== undefined) throw new ApiError(400, problem);
  return Object.fromEntries([...edits].map(([key, value]) => [key, value ?? null]));
}

const mayBeConflict = (error: unknown): boolean =>
  detailOf(error, 'cas-mismatch') !== undefined || (error instanceof ApiError && [404, 409].includes(error.status));

/**
 * Writes a draft only over the state that it is based on. It checks before the write, so that a stale form requests no
 * approval, and the write is conditional, so that nothing slips in between.
 *
 * @throws ApiError; the draft is then as it was
 */
export async function saveDraft(draft: SecretDraft, store: SecretStore): Promise<SaveResult> {
  const patch = patchOf(draft, store);
  const readLatest = patch ? store.readHead : (store.read ?? store.readHead);
  const latest = (await readLatest?.()) ?? draft.base;
  if (!isSameState(draft.base, latest)) return { rebased: await rebaseOn(draft, latest, store) };
  try {
    if (patch && store.patch) return { version: await store.patch(patch, latest) };
    const json = draft.json ?? JSON.stringify(mergedValues({ ...draft, base: latest }));
    return { version: await store.write(json, latest) };
  } catch (error) {
    if (!mayBeConflict(error)) throw error;
    const newer = await (readLatest ?? store.read)?.();
    if (newer && !isSameState(draft.base, newer)) return { rebased: await rebaseOn(draft, newer, store) };
    throw new ApiError(409, 'Somebody else changed this secret in the meantime');
  }
}
