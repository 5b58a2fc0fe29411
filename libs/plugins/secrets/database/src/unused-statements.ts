import { statementsOf } from '@coffer/sdk';
import type { Connection } from './connection.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import { DRIVERS } from './drivers.ts';
import type { DriverType } from './drivers.ts';

const FIELDS = ['creation', 'revocation', 'rollback', 'renew', 'rotation', 'root_rotation'].map(
  (kind) => `${kind}_statements`,
);

/**
 * Warnings about the statements in `fields` that the connection's driver does not run, or cannot. They are no errors,
 * since a role may be written before its connection, and an import keeps what the source has.
 */
export function statementWarnings(connection: Connection | undefined, fields: object): readonly string[] {
  const type = connection?.external ? undefined : DRIVERS.find((each) => each.pluginName === connection?.pluginName);
  if (!type) return [];
  return FIELDS.flatMap((name) => {
    const sent = statementsOf((fields as Readonly<Record<string, readonly string[] | undefined>>)[name] ?? []);
    const run = sent.slice(0, type.statementsMax?.[name]);
    const faults = run.length > 0 ? faultsOf(type, name, run) : [];
    if (run.length === sent.length) return faults;
    return [...faults, `${name}${run.length > 0 ? ' after the first' : ''} have no effect with ${type.pluginName}`];
  });
}

function faultsOf({ checkStatements }: DriverType, field: string, statements: readonly string[]): readonly string[] {
  try {
    checkStatements?.(field, statements);
    return [];
  } catch (error) {
    if (error instanceof DatabaseFailure) return [error.message];
    throw error;
  }
}
