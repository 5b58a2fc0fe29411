import { statementsOf } from '@coffer/sdk';
import type { Warn } from '@coffer/sdk';
import { PLACEHOLDERS, builtInType, filledIn, renewalStatements } from './checked-statements.ts';
import type { StatementsField } from './checked-statements.ts';
import type { Connection } from './connection.ts';
import type { CredentialConfig } from './credential.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import type { DriverType } from './drivers.ts';
import { unfilledIn, withoutComments } from './placeholders.ts';

const FIELDS = Object.keys(PLACEHOLDERS) as readonly StatementsField[];
/** A role of PostgreSQL without `LOGIN` has no use for a password. */
const CREATES_LOGIN = /\b(LOGIN|USER|IDENTIFIED)\b/i;

type Statements = Partial<Record<StatementsField, readonly string[] | undefined>>;

/**
 * Warns of statements that the connection's driver does not run, or cannot. They are no errors, since a role may be
 * written before its connection, and an import keeps what the source has.
 * `rejectCredentialFault` has those that do harm.
 */
export function warnOfStatements(
  warn: Warn,
  connection: Connection | undefined,
  statements: Statements,
  credential?: CredentialConfig,
): void {
  const type = builtInType(connection);
  for (const name of FIELDS) {
    const all = statementsOf(statements[name] ?? []);
    const run = all.slice(0, type?.statementsMax?.[name]);
    if (run.length > 0) {
      for (const fault of faultsOf(type, name, run)) warn(fault);
      for (const warning of placeholderWarnings(connection, name, run, credential)) warn(warning);
    }
    if (type && run.length < all.length)
      warn(`${name}${run.length > 0 ? ' after the first' : ''} have no effect with ${type.pluginName}`);
  }
}

function placeholderWarnings(
  connection: Connection | undefined,
  field: StatementsField,
  statements: readonly string[],
  credential: CredentialConfig | undefined,
): readonly string[] {
  const type = builtInType(connection);
  const filled = filledIn(field, type, credential);
  const unfilled = statements.flatMap((statement) => unfilledIn(statement, filled));
  const renewal = field === 'renew_statements' ? renewalStatements(connection, statements).warning : undefined;
  const warnings = unfilled.map(({ text, isPassword }) => {
    if (filled.length === 0) return `${field}: remove ${text}: this plugin has no placeholders`;
    if (isPassword && renewal) return renewal;
    if (isPassword && !filled.includes('password') && field !== 'rotation_statements')
      return `${field}: ${text} is replaced with a random password`;
    const fault = connection?.external ? 'may not be substituted by the plugin' : 'is not substituted';
    const effect = isPassword && !connection?.external ? ', so the statements are not run' : '';
    return `${field}: ${text} ${fault}${effect}: expected one of ${filled.join(', ')}`;
  });
  const code = statements.map(withoutComments).join('\n');
  const needsPassword = filled.includes('password') && (credential?.type ?? 'password') === 'password';
  const hasPassword = code.includes('{{password}}') || unfilled.some(({ isPassword }) => isPassword);
  const createsLogin = field === 'creation_statements' && CREATES_LOGIN.test(code);
  if (needsPassword && createsLogin && !hasPassword)
    warnings.push(`${field} do not use {{password}}, so the user must authenticate in another way`);
  return [...new Set(warnings)];
}

function faultsOf(type: DriverType | undefined, field: string, statements: readonly string[]): readonly string[] {
  try {
    type?.checkStatements?.(field, statements);
    return [];
  } catch (error) {
    if (error instanceof DatabaseFailure) return [error.message];
    throw error;
  }
}
