import type { AuditEvent } from '@coffer/core-api';
import { isSmallValue } from '@coffer/kernel';
import { isStreamed } from '@coffer/sdk';
import { MEMBERS_MAX } from './entry-formatter.ts';
import type { EntryType } from './entry-group.ts';
import { PLAIN_LENGTH_MAX } from './hasher.ts';
import { countMembers, isLeaf } from './shown-data.ts';

/**
 * The values of an entry that take long to hash, for `Digests.prepare`. The entry's text does not depend on this:
 * whatever is missing here is hashed while the entry is formatted.
 */
export function largeValuesOf(type: EntryType, { request, response, error }: AuditEvent): readonly (string | object)[] {
  // The two entries of a rejection must be written together.
  if (type === 'response' && error !== undefined) return [];
  // A response entry reuses the text of its request entry.
  const data = (type === 'request' ? request.data : response?.data) ?? {};
  if (!response?.raw && isSmallValue(data)) return [];
  const found: (string | object)[] = [];
  const findLongTexts = (value: unknown): void => {
    if (typeof value === 'string' || value instanceof Uint8Array) {
      if (value.length > PLAIN_LENGTH_MAX) found.push(value);
    } else if (typeof value === 'object' && value !== null && !isLeaf(value))
      Object.values(value).forEach(findLongTexts);
  };
  if (type === 'response' && !isStreamed(response?.raw?.body)) findLongTexts(response?.raw?.body);
  const names = Object.keys(data);
  if (names.length > MEMBERS_MAX) return [...found, data];
  let membersLeft = MEMBERS_MAX;
  for (const name of names) {
    const members = countMembers(data[name], membersLeft);
    if (members > membersLeft) found.push(data[name] as object);
    else {
      membersLeft -= members;
      findLongTexts(data[name]);
    }
  }
  return found;
}
