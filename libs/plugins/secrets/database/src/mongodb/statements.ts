import { DatabaseFailure } from '../driver/database-driver.ts';
import { invalid, objectWith, parseObject } from './json-object.ts';

export const DEFAULT_DATABASE = 'admin';

const KEYS = ['db', 'roles', 'authenticationRestrictions', 'mechanisms', 'customData'] as const;

/** @throws DatabaseFailure `settings` */
function databaseName(field: string, db: unknown): string | undefined {
  if (db === undefined || db === '') return undefined;
  if (typeof db === 'string' && /^[^/\\. "\0]+$/.test(db)) return db;
  throw invalid(field, 'db: expected the name of a database');
}

/**
 * Reads the first of a role's creation statements. Name and password are never part of it: they are sent as values.
 *
 * @returns the user's database, and the other arguments of `createUser`
 * @throws DatabaseFailure `settings`
 */
export function creationOf([statement = '']: readonly string[]): { database: string; options: object } {
  const field = 'creation_statements';
  const { db, roles, ...others } = parseObject(field, statement, KEYS);
  if (!Array.isArray(roles) || roles.length === 0)
    throw invalid(field, 'roles array is required in creation statement');
  const granted = roles.map((entry: unknown) => {
    const { role, db: of } = objectWith(`${field}: roles`, typeof entry === 'string' ? { role: entry } : entry, [
      'role',
      'db',
    ]);
    if (typeof role !== 'string' || role === '') throw invalid(field, 'roles: each entry needs a role');
    return of === undefined || of === '' ? role : { role, db: of };
  });
  return { database: databaseName(field, db) ?? DEFAULT_DATABASE, options: { ...others, roles: granted } };
}

/**
 * The databases to drop a user in. Of the statements only `db` counts: `checkStatements` has warned of their faults.
 *
 * @param home where the user was created, if that is known
 * @throws DatabaseFailure `settings` if it is not, and a statement cannot be read
 */
export function databasesToRevoke(statements: readonly string[], home: string | undefined): ReadonlySet<string> {
  const field = 'revocation_statements';
  const named = statements.map((statement) => {
    try {
      return databaseName(field, parseObject(field, statement, ['db'], { allowsOthers: true }).db);
    } catch (error) {
      if (error instanceof DatabaseFailure && home !== undefined) return undefined;
      throw error;
    }
  });
  const databases = [home, ...named].filter((name) => name !== undefined);
  return new Set(databases.length > 0 ? databases : [DEFAULT_DATABASE]);
}

/** See `DriverType.checkStatements`. */
export function checkStatements(field: string, statements: readonly string[]): void {
  if (field === 'creation_statements') creationOf(statements);
  else for (const statement of statements) databaseName(field, parseObject(field, statement, KEYS).db);
}
