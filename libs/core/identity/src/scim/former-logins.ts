import { createHash } from 'node:crypto';
import type { Transaction } from '@coffer/storage';
import { entityOfToken } from '../entities.ts';
import { NamedRecords } from '../named-records.ts';
import type { ParsedReader } from '../reader.ts';
import type { StoredAlias, StoredEntity } from '../records.ts';

/** `name` is in the auth method's spelling. */
type Login = Pick<StoredAlias, 'mountAccessor' | 'name'>;

/** Entity ids by the names that a directory took from users. The auth method may still accept those names. */
const formerLogins = new NamedRecords<string>('scim/former-login');

const recordName = ({ mountAccessor, name }: Login): string =>
  createHash('sha256').update(`${mountAccessor}/${name}`).digest('hex');

/** Disabled by an operator, which no directory can undo. */
export const isDisabledByOperator = ({ disabled, scim }: StoredEntity): boolean => disabled && !scim?.isInactive;

/**
 * Records the names that a user loses by a change, and clears the records of those that it gains.
 *
 * @param userNames logins by `userName` that end, whether or not the user has an alias for them
 */
export function recordFormerLogins(
  tx: Transaction,
  before: StoredEntity,
  after: StoredEntity,
  userNames: readonly Login[],
): void {
  const [had, has] = [before.aliases.map(recordName), after.aliases.map(recordName)];
  for (const name of [...had, ...userNames.map(recordName)])
    if (!has.includes(name)) formerLogins.put(tx, after.namespaceId, name, after.id);
  for (const name of has) if (!had.includes(name)) formerLogins.delete(tx, after.namespaceId, name);
}

/** The entity that lost this name, while it exists. A record that no longer applies is deleted. */
export async function formerOwner(
  tx: Transaction,
  namespaceId: string,
  login: Login,
): Promise<StoredEntity | undefined> {
  const id = await formerLogins.get(tx, namespaceId, recordName(login));
  if (id === undefined) return undefined;
  const entity = await entityOfToken(tx, id);
  if (entity) return entity;
  formerLogins.delete(tx, namespaceId, recordName(login));
  return undefined;
}

/** Whether `formerOwner` would find one. */
export async function isFormerLogin(reader: ParsedReader, namespaceId: string, login: Login): Promise<boolean> {
  const id = await formerLogins.get(reader, namespaceId, recordName(login));
  return id !== undefined && (await entityOfToken(reader, id)) !== undefined;
}
