import pg from 'pg';
import type { Client } from 'pg';
import { shortList } from '@coffer/kernel';
import { DatabaseFailure } from '../driver/database-driver.ts';
import { grantsOf, groupsOf, isGranted, otherDatabasesOf, policyRemovals, revocationOf } from './role-grants.ts';
import { failureOf, isCollision, isRefusal, textOf } from './server-failure.ts';

const { escapeIdentifier } = pg;

/** Of each list in an error. */
const LISTED_MAX = 5;

/** Runs `work` in a session with another database of the same server. @throws DatabaseFailure where it gets none */
export type InDatabase = <T>(database: string, work: (client: Client) => Promise<T>) => Promise<T>;

/** @returns whether there is a role of that name */
export async function hasRole(client: Client, name: string): Promise<boolean> {
  const { rowCount } = await client.query('SELECT FROM pg_roles WHERE rolname = $1', [name]);
  return rowCount === 1;
}

/**
 * A role cannot be dropped while a transaction of its own is open: whoever holds it could keep it for as long as they
 * like.
 */
export const LOCK_PATIENCE = `SET LOCAL lock_timeout = '3s'`;

/**
 * Revokes what a role was granted, then drops it. Nothing that it owns is dropped: then the role stays, but is locked
 * out.
 *
 * @throws the error of the server; DatabaseFailure with what is left of the role
 */
export async function dropRole(client: Client, name: string, inDatabase: InDatabase): Promise<void> {
  const hasGrants = await isGranted(client, name);
  if (hasGrants === undefined) return;
  // Most roles have rights by their groups alone.
  const grants = hasGrants ? await grantsOf(client, name) : [];
  // Only together with the role: a restrictive policy must hold for as long as its sessions do.
  const policies = hasGrants ? await policyRemovals(client, name) : [];
  const drop = [...policies, `DROP ROLE IF EXISTS ${escapeIdentifier(name)}`];
  if (!(await rejectionOf(client, ...grants.map((each) => revocationOf(each, name)), ...drop))) return;
  const problems = await lockOut(client, name, inDatabase);
  const rejection = await rejectionOf(client, ...drop);
  if (rejection) throw removalFailure(rejection, problems);
}

/**
 * Lets nobody log in as a role, and revokes as much as this user may. Its sessions go on, with what everybody may do
 * and what the role owns.
 *
 * @returns the server's errors, and what the role still has
 */
export async function lockOut(client: Client, name: string, inDatabase: InDatabase): Promise<readonly string[]> {
  const role = escapeIdentifier(name);
  const groups = await groupsOf(client, name);
  const problems = await errorsOf(client, [
    `ALTER ROLE ${role} NOLOGIN`,
    ...groups.map((group) => `REVOKE ${escapeIdentifier(group)} FROM ${role} CASCADE`),
  ]);
  problems.push(...listed('still a member of', await groupsOf(client, name)), ...(await revokeGrants(client, name)));
  for (const database of await otherDatabasesOf(client, name)) {
    const there = await inDatabase(database, (other) => revokeGrants(other, name)).catch((error: unknown) => {
      if (error instanceof DatabaseFailure) return [error.message];
      throw error;
    });
    problems.push(...listed(`in database "${database}"`, there));
  }
  return problems;
}

/** The error for a role that could not be dropped. @param problems of `lockOut` */
export function removalFailure(error: unknown, problems: readonly string[]): DatabaseFailure {
  const { kind, message } = failureOf(error, 'failed to remove the user', []);
  return new DatabaseFailure(kind, [message, ...problems].join('; '));
}

async function revokeGrants(client: Client, name: string): Promise<readonly string[]> {
  const errors: string[] = [];
  for (const grants of await grantsOf(client, name)) {
    if (!(await rejectionOf(client, revocationOf(grants, name)))) continue;
    // One object that this user has no right to fails the statement for all.
    const singly = grants.objects.map((object) => revocationOf({ ...grants, objects: [object] }, name));
    errors.push(...(await errorsOf(client, singly)));
  }
  // A grant by another grantor stays without an error.
  const left = (await grantsOf(client, name)).flatMap(({ kind, objects }) => objects.map((one) => `${kind} ${one}`));
  return [...errors.slice(0, LISTED_MAX), ...listed('not revoked', left)];
}

function listed(label: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [`${label}: ${shortList(items, LISTED_MAX)}`];
}

/** Runs each statement by itself. */
async function errorsOf(client: Client, statements: readonly string[]): Promise<string[]> {
  const errors: string[] = [];
  for (const statement of statements) {
    const rejection = await rejectionOf(client, statement);
    if (rejection) errors.push(textOf(rejection, []));
  }
  return errors;
}

/** Runs statements in one transaction. @throws network errors, and collisions, after which the caller begins again */
async function rejectionOf(client: Client, ...statements: readonly string[]): Promise<Error | undefined> {
  try {
    await client.query([LOCK_PATIENCE, ...statements].join('; '));
    return undefined;
  } catch (error) {
    if (!isRefusal(error) || isCollision(error)) throw error;
    return error as Error;
  }
}
