import type { MountContext } from '@coffer/sdk';
import { firstBytes, userNameBy } from '@coffer/name-template';
import { driverTypeOf } from './connection.ts';
import type { Connection } from './connection.ts';

/** Of what a name is made, by the names in Vault's templates. */
export interface NameParts {
  readonly DisplayName: string;
  readonly RoleName: string;
}

/**
 * Signs that could end a name within a statement. Clients may choose their display names, and operators write
 * statements within statements, where nothing is quoted for them. MySQL keeps names in characters of three
 * bytes at most, and fails when it is asked for another: such a user could never be undone.
 */
const DANGEROUS = /["'`;\\$\p{C}\u{10000}-\u{10ffff}]/gu;

/** A name that ends no text of a statement, however that is written. */
export const harmless = (name: string): string => name.replace(DANGEROUS, '_');

/** A name for a new user. @throws RequestError for a template that makes none */
export function newUserName(
  connection: Connection,
  parts: NameParts,
  world: Pick<MountContext, 'clock' | 'random'>,
): string {
  const { usernameTemplate, usernameBytesMax, nameQuotes } = driverTypeOf(connection);
  const text = connection.details.username_template || usernameTemplate;
  const name = harmless(userNameBy(text, { ...parts }, world));
  return firstBytes(nameQuotes ? name.replace(nameQuotes, '_') : name, usernameBytesMax);
}
