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

/** The databases that revocation or rollback statements name. @throws DatabaseFailure `settings` */
export const databasesToRevoke = (statements: readonly string[], field = 'revocation_statements'): readonly string[] =>
  statements.flatMap((statement) => databaseName(field, parseObject(field, statement, KEYS).db) ?? []);

/** See `DriverType.checkStatements`. */
export function checkStatements(field: string, statements: readonly string[]): void {
  if (field === 'creation_statements') creationOf(statements);
  else databasesToRevoke(statements, field);
}
