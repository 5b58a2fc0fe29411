import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { Loaded } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import { RESOURCES, RESOURCE_LABELS, amountOf } from './tenant-quota-api.ts';

/** The usage of the current namespace, and the limits that it has or inherits. */
export function TenantUsage(): ReactElement {
  const query = useQuery({ queryKey: ['quotas', 'usage'], queryFn: () => askData('GET sys/quotas/usage') });
  return (
    <Loaded query={query} path={ADMIN_PATHS.tenantUsage}>
      {({ usage, quotas }) => (
        <Table
          rows={RESOURCES}
          keyOf={(resource) => resource}
          empty=""
          columns={[
            { title: 'Resource', cell: (resource) => RESOURCE_LABELS[resource] },
            { title: 'Used', cell: (resource) => amountOf(resource, usage[resource]) },
            {
              title: 'Limit',
              cell: (resource) =>
                quotas
                  .filter((quota) => quota[`max_${resource}`] >= 0)
                  .map((quota) => `${amountOf(resource, quota[`max_${resource}`])} for ${quota.path}`)
                  .join(', ') || 'None',
            },
          ]}
        />
      )}
    </Loaded>
  );
}
