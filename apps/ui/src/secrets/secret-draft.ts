/* The editing model for a secret. The user may be allowed to write keys whose values they may not read. */
import { hasDuplicateKey, isObject, parseExact, textOf } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import { changedFields } from '../api/conflict.ts';
import { conflictsOf, editsBetween, merged, rebase } from '../editor/draft.ts';
import type { Edits } from '../editor/draft.ts';

/** What is known of one state of a secret. */
export interface Snapshot {
  /** False if it is missing, or if its latest version is deleted. */
  readonly exists: boolean;
  /** 0 if it has none, as in KV version 1. */
  readonly version: number;
  /** When the version was written. A secret that is destroyed and created again repeats its version numbers. */
  readonly writtenAt?: string | undefined;
  /** Undefined if the user may not learn them. */
  readonly names?: readonly string[] | undefined;
  /** Undefined unless they were read. */
  readonly values?: Values | undefined;
  readonly etag?: string | undefined;
}

export interface SecretDraft {
  readonly base: Snapshot;
  readonly edits: Edits;
  /** The text, while the last edit was made as JSON. It is sent as it is. While it is invalid, `edits` lag behind. */
  readonly json?: string | undefined;
  /** The keys that others have changed. Undefined until a save meets a change; `unknown` if that could not be read. */
  readonly incoming?: readonly string[] | 'unknown';
}

export const absent = (version: number, etag?: string): Snapshot => ({
  exists: false,
  version,
  names: [],
  values: {},
  etag,
});

export const beginDraft = (base: Snapshot): SecretDraft => ({ base, edits: new Map() });

/** Compares as much as both know. */
export function isSameState(a: Snapshot, b: Snapshot): boolean {
  if (a.exists !== b.exists || a.version !== b.version) return false;
  if (a.writtenAt !== undefined && b.writtenAt !== undefined && a.writtenAt !== b.writtenAt) return false;
  return !a.values || !b.values || changedFields(a.values, b.values).length === 0;
}

/** @param value undefined removes the key */
export const withEdit = (draft: SecretDraft, key: string, value: unknown): SecretDraft => ({
  ...draft,
  edits: new Map(draft.edits).set(key, value),
  json: undefined,
});

/** The key stays as it is stored. */
export const withoutEdit = (draft: SecretDraft, key: string): SecretDraft => ({
  ...draft,
  edits: new Map([...draft.edits].filter(([name]) => name !== key)),
  json: undefined,
});

function storedValues({ base }: SecretDraft): Values {
  if (!base.values) throw new Error('the values of the base have not been read');
  return base.values;
}

/** The whole secret with the edits. The values of the base must have been read. */
export const mergedValues = (draft: SecretDraft): Values => merged({ base: storedValues(draft), edits: draft.edits });

/** The text of the JSON tab. The values of the base must have been read. */
export const jsonOf = (draft: SecretDraft): string => draft.json ?? textOf(mergedValues(draft));

/** Why a text is no secret, if it is none. */
export function jsonProblem(json: string): string | undefined {
  try {
    if (!isObject(parseExact(json))) return 'Expected an object: { "key": "value" }.';
    return hasDuplicateKey(json) ? 'A key is defined twice.' : undefined;
  } catch (error) {
    // The engine's message may quote what was typed, so only the place is shown.
    const place = error instanceof SyntaxError ? /line \d+ column \d+/.exec(error.message)?.[0] : undefined;
    return `Invalid JSON${place === undefined ? '' : `: check ${place}`}.`;
  }
}

/** The values of the base must have been read. */
export function withJson(draft: SecretDraft, json: string): SecretDraft {
  if (jsonProblem(json) !== undefined) return { ...draft, json };
  return { ...draft, json, edits: editsBetween(storedValues(draft), parseExact(json) as Values) };
}

/** The same edits on top of `latest`. Their changes are known only if the values of both states are. */
export function rebaseSecret(draft: SecretDraft, latest: Snapshot): SecretDraft {
  const { base, edits, incoming = [] } = draft;
  const next = { base: { ...latest, names: latest.names ?? base.names }, edits };
  if (incoming === 'unknown' || !base.values || !latest.values) return { ...next, incoming: 'unknown' };
  return { ...next, incoming: rebase({ base: base.values, edits, incoming }, latest.values).incoming };
}

/** The keys in which a save would overwrite somebody else's change; `unknown` if any edited key could be one. */
export function conflictingKeys(draft: SecretDraft): readonly string[] | 'unknown' {
  const { edits, incoming = [] } = draft;
  if (incoming === 'unknown') return incoming;
  return incoming.length === 0 ? [] : conflictsOf({ base: storedValues(draft), edits, incoming });
}

/** The keys that a save would set or remove. A key that is gone anyway needs no removal. */
export const editedKeys = ({ base, edits }: SecretDraft): readonly string[] =>
  [...edits].flatMap(([key, value]) => (value === undefined && base.names?.includes(key) === false ? [] : key));
