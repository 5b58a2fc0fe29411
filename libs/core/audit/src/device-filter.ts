import { parseCondition } from '@coffer/conditions';
import type { Condition } from '@coffer/conditions';
import { shownType } from '@coffer/core-engine-host';
import { prefixOf } from '@coffer/core-router';
import type { AuditEvent } from '@coffer/core-api';
import { conditionPatterns } from './condition-patterns.ts';

const SELECTORS = ['mount_point', 'mount_type', 'namespace', 'operation', 'path'] as const;

/** What a `filter` sees of a request. The values are those of its audit entry. */
export type FilterInput = Readonly<Record<(typeof SELECTORS)[number], string>>;
export type DeviceFilter = Condition<FilterInput>;

export const filterInputOf = ({ request, operation, mount, isBuiltIn = false }: AuditEvent): FilterInput => ({
  mount_point: mount ? mount.namespace.path + prefixOf(mount) : '',
  mount_type: mount ? shownType(mount, isBuiltIn) : '',
  namespace: request.namespace.path,
  operation,
  path: request.path,
});

/** @returns undefined for a blank text @throws RequestError `bad-request` */
export async function parseDeviceFilter(text = ''): Promise<DeviceFilter | undefined> {
  if (text.trim() === '') return undefined;
  return parseCondition<FilterInput>(text, {
    field: 'filter',
    selectors: 'mount_point, mount_type, namespace, operation or path',
    select(names) {
      const name = SELECTORS.find((known) => known === names.join('.'));
      return name && ((input) => input[name]);
    },
    pattern: await conditionPatterns('filter'),
  });
}
