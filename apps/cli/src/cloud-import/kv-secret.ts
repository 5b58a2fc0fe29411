/* Converts the name, value and tags of a remote secret to those of KV. */
import { jsonObjectIn, withoutSlashes } from '@coffer/kernel';
import { displayJson, hasDuplicateKey, parseExact } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { History } from './kv-target.ts';
import type { Tags } from './mapping-rules.ts';

/** The API client resolves `..`, so it would leave the mount. The client escapes `?`, `#` and `%`. @throws Error */
export function kvPath(name: string): string {
  const path = withoutSlashes(name);
  if (/[\p{C}\p{Zl}\p{Zp}]/u.test(path) || path.split('/').some((part) => ['', '.', '..'].includes(part)))
    throw new Error('the path has a control character, or a segment that is empty, "." or ".."');
  return path;
}

/** `JSON.stringify` escapes only unpaired surrogates, which the server would replace. */
const hasInvalidUnicode = (value: unknown): boolean => /\\ud[89a-f]/.test(JSON.stringify(value).replaceAll('\\\\', ''));

/** A JSON object becomes the keys of the secret, unless that would lose data. @throws Error */
export function kvValues(value: string | Uint8Array): Values {
  if (typeof value !== 'string') return { value_base64: Buffer.from(value).toString('base64') };
  if (!value.isWellFormed()) throw new Error('the value has invalid Unicode');
  const keys = jsonObjectIn(value) && !hasDuplicateKey(value) ? (parseExact(value) as Values) : {};
  return Object.keys(keys).length === 0 || hasInvalidUnicode(keys) ? { value } : keys;
}

/** KV's limits on custom metadata. */
const [KEYS_MAX, KEY_BYTES_MAX, VALUE_BYTES_MAX] = [64, 128, 512];

const fits = (text: string, bytesMax: number): boolean =>
  /^[^\p{Cc}\p{Cs}]+$/u.test(text) && Buffer.byteLength(text) <= bytesMax;

/** Adds tags to existing custom metadata, with a warning for each that is left out. */
export function mergeTags(existing: Tags, tags: Tags, overwrite: boolean): { metadata: Tags; warnings: string[] } {
  const merged = new Map(Object.entries(existing));
  const warnings: string[] = [];
  for (const [key, value] of Object.entries(tags)) {
    if (!fits(key, KEY_BYTES_MAX) || !fits(value, VALUE_BYTES_MAX) || (!merged.has(key) && merged.size >= KEYS_MAX))
      warnings.push(`tag ${displayJson(key)} is left out: it is empty, or does not fit in custom metadata`);
    else if (!overwrite && (merged.get(key) ?? value) !== value)
      warnings.push(`tag ${displayJson(key)} is left out: the custom metadata has another value`);
    else merged.set(key, value);
  }
  return { metadata: Object.fromEntries(merged), warnings };
}

/** Warns of the versions that a write after version `current` removes for good. */
export function droppedVersions(current: number, history: History | undefined): string[] {
  if (!history)
    return ["max_versions may permanently remove a version: the token cannot read the metadata or the mount's config"];
  const dropped = history.versions.filter((version) => version <= current + 1 - history.versionsMax);
  if (dropped.length === 0) return [];
  const which = `${dropped.length > 1 ? 'versions' : 'version'} ${dropped.join(', ')}`;
  const loss = dropped.includes(current) ? ', so the value that is overwritten cannot be restored' : '';
  return [`max_versions=${String(history.versionsMax)} permanently removes ${which}${loss}`];
}
