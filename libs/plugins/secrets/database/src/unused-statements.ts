import { statementsOf } from '@coffer/sdk';
import type { Connection } from './connection.ts';
import { DRIVERS } from './drivers.ts';

/** Warnings about the statements in `fields` that the connection's driver does not run. */
export function statementWarnings(connection: Connection | undefined, fields: object): readonly string[] {
  if (!connection || connection.external) return [];
  const { pluginName } = connection;
  const limits = DRIVERS.find((type) => type.pluginName === pluginName)?.statementsMax ?? {};
  return Object.entries(limits).flatMap(([name, max]) => {
    const sent = (fields as Readonly<Record<string, readonly string[] | undefined>>)[name] ?? [];
    if (statementsOf(sent).length <= max) return [];
    return [`${name}${max > 0 ? ' after the first' : ''} have no effect with ${pluginName}`];
  });
}
