import { restrictsParameters } from './parameters.ts';
import type { RuleTable } from './rule-table.ts';
import type { Permission } from './rule.ts';
import { mayLieBelow } from './segment-rule.ts';

/**
 * See `Acl.grantsEachWriteBelow`. A rule with `*` that decides of the folder matches all below it. So it is enough that
 * this one grants, and each other one that may match there.
 *
 * @param folder with its namespace, and with a slash at its end
 */
export function grantsEachWriteBelow(table: RuleTable, folder: string): boolean {
  const own = table.find(folder, false);
  if (!own?.path.endsWith('*') || !letsEachWrite(own) || table.reaches.length > 0) return false;
  for (const rules of [table.exact, table.prefixes])
    for (const [path, permission] of rules) if (path.startsWith(folder) && !letsEachWrite(permission)) return false;
  return table.segments.every((rule) => letsEachWrite(rule.permission) || !mayLieBelow(rule, folder));
}

function letsEachWrite(permission: Permission): boolean {
  const { denied, capabilities, controlGroup, minWrappingTtlSeconds, maxWrappingTtlSeconds, everywhere } = permission;
  if (denied || !capabilities.has('create') || !capabilities.has('update')) return false;
  if (controlGroup || minWrappingTtlSeconds || maxWrappingTtlSeconds || restrictsParameters(permission)) return false;
  return everywhere === undefined || letsEachWrite(everywhere);
}
