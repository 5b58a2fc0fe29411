import { ROOT_NAMESPACE } from '@coffer/sdk';
import { namespaceEndingOfToken } from './service-token.ts';

/** Below this and its id lies all that a namespace has: what deletes it deletes one range. */
const PLACES = 'ns/';
/** Ids of namespaces: short, as they end the ids of what lies in them. */
export const NAMESPACE_ID_LENGTH = 6;
const ENDING = new RegExp(`\\.([0-9A-Za-z]{${String(NAMESPACE_ID_LENGTH)}})$`);

/** Where the keys of a namespace begin. The root has the places that it had before there were others. */
export const placeOf = (namespaceId: string): string =>
  namespaceId === ROOT_NAMESPACE.id ? '' : `${PLACES}${namespaceId}/`;

/** An id of something that lies in a namespace, which tells where: `<id>.<namespace id>`. The root's have no ending. */
export const idIn = (namespaceId: string, id: string): string =>
  namespaceId === ROOT_NAMESPACE.id ? id : `${id}.${namespaceId}`;

/** The id of the namespace that an id says it is from. Whoever sent the id may have made it up. */
export const namespaceIdOf = (id: string): string =>
  ENDING.exec(id)?.[1] ?? namespaceEndingOfToken(id) ?? ROOT_NAMESPACE.id;

/** The place of what an id is of. */
export const placeOfId = (id: string): string => placeOf(namespaceIdOf(id));

/** The id of the namespace in whose place a storage key lies. */
export const namespaceIdOfKey = (key: string): string =>
  key.startsWith(PLACES) ? key.slice(PLACES.length, key.indexOf('/', PLACES.length)) : ROOT_NAMESPACE.id;

/** Whether a key is of a kind of records, which begin with `prefix`, in whatever namespace. */
export function isRecordOf(key: string, prefix: string): boolean {
  return key.startsWith(prefix, key.startsWith(PLACES) ? key.indexOf('/', PLACES.length) + 1 : 0);
}
