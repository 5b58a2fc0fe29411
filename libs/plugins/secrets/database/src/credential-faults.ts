/** Finds statements that would leave a user with another name or credential than the one that Coffer returns. */
import { badRequest, statementsOf } from '@coffer/sdk';
import { builtInType, filledIn } from './checked-statements.ts';
import type { Connection } from './connection.ts';
import type { CredentialConfig } from './credential.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import { DRIVERS } from './drivers.ts';
import type { DriverType } from './drivers.ts';
import { unfilledIn, withoutComments } from './placeholders.ts';

type Field = 'creation_statements' | 'revocation_statements' | 'rotation_statements';

/** A role or a static role, by the names of its fields. */
export type RoleStatements = Partial<Record<Field, readonly string[] | undefined>> & {
  readonly credential_type?: string | undefined;
};

const NAME = /\{\{(?:user)?name\}\}/;
const LITERAL_PASSWORD = /\b(?:PASSWORD|IDENTIFIED\s+(?:WITH\s+\S+\s+)?BY)[\s=(]*[EN]?['"]/i;

/** The statements of a field that the driver runs, without their comments. */
function codeOf(type: DriverType, role: RoleStatements, field: Field): readonly string[] {
  const run = statementsOf(role[field] ?? []).slice(0, type.statementsMax?.[field]);
  // Rules of Redis and documents of MongoDB have no comments.
  return isTemplate(type) ? run.map(withoutComments) : run;
}

const isTemplate = (type: DriverType): boolean => filledIn('creation_statements', type).length > 0;

/** A placeholder that has no value would be the name, and all leases would have the same user, or revoke none. */
function nameFault(type: DriverType, field: Field, code: readonly string[]): string | undefined {
  if (code.some((text) => NAME.test(text))) return undefined;
  const known = [...filledIn(field, type), 'public_key', 'subject', 'expiration'];
  const unfilled = code.flatMap((text) => unfilledIn(text, known)).find(({ isPassword }) => !isPassword);
  return unfilled && `${field}: ${unfilled.text} is not substituted, and nothing else names the user: use {{name}}`;
}

/** A misspelt placeholder counts as a use: `passwordFault` has the better message for it. */
const usesPassword = (code: readonly string[]): boolean =>
  code.some((text) => text.includes('{{password}}') || unfilledIn(text, []).some(({ isPassword }) => isPassword));

function passwordFault(creation: readonly string[], rotation: readonly string[]): string | undefined {
  const ofUser = creation.flatMap((text) => text.split(';')).filter((statement) => NAME.test(statement));
  if (!usesPassword(creation) && ofUser.some((statement) => LITERAL_PASSWORD.test(statement)))
    return 'creation_statements set a fixed password instead of the one that is returned: use {{password}}';
  if (rotation.length > 0 && !usesPassword(rotation))
    return 'rotation_statements would not set the password that is stored: use {{password}}, or send an empty value';
  return undefined;
}

/** Returns the first fault and its remedy. The statements of an external plugin are not known, and have none. */
export function credentialFault(pluginName: string, role: RoleStatements): string | undefined {
  const type = DRIVERS.find((each) => each.pluginName === pluginName);
  if (!type) return undefined;
  const creation = codeOf(type, role, 'creation_statements');
  const openAccount = type.openAccountFault?.(creation);
  if (openAccount) return `creation_statements: ${openAccount}`;
  if (!isTemplate(type)) return undefined;
  const hasPassword = (role.credential_type ?? 'password') === 'password';
  return (
    nameFault(type, 'creation_statements', creation) ??
    nameFault(type, 'revocation_statements', codeOf(type, role, 'revocation_statements')) ??
    (hasPassword ? passwordFault(creation, codeOf(type, role, 'rotation_statements')) : undefined)
  );
}

/** `DROP USER IF EXISTS` would succeed for a misspelt name, and leave the user. @throws DatabaseFailure `settings` */
export function checkRemovalNamesUser(connection: Connection, statements: readonly string[]): void {
  const type = builtInType(connection);
  if (!type || !isTemplate(type)) return;
  const fault = nameFault(type, 'revocation_statements', statements.map(withoutComments));
  if (fault) throw new DatabaseFailure('settings', fault);
}

interface StoredRole {
  readonly creationStatements?: readonly string[];
  readonly revocationStatements?: readonly string[];
  readonly rotationStatements?: readonly string[];
  readonly credential: CredentialConfig;
}

/**
 * Runs when a role is written, and again when it is used: it may be older than this check, or than its connection.
 *
 * @throws RequestError `bad-request`
 */
export function rejectCredentialFault(connection: Connection | undefined, role: StoredRole): void {
  if (!connection || connection.external) return;
  const fault = credentialFault(connection.pluginName, {
    creation_statements: role.creationStatements,
    revocation_statements: role.revocationStatements,
    rotation_statements: role.rotationStatements,
    credential_type: role.credential.type,
  });
  if (fault) throw badRequest(fault);
}
