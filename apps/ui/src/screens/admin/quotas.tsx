import type { ReactElement } from 'react';
import { ask, askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Access } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { count } from '../../words/time.ts';
import { EditAction, NewButton, useDialog } from './actions.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { usePages } from './pages.tsx';
import type { Row } from './pages.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { NEARLY_FULL, listQuotas } from './quota-api.ts';
import type { Quota, QuotaType } from './quota-api.ts';
import { GROUPING_LABELS, QUOTA_NAMES, QuotaForm } from './quota-form.tsx';
import { QuotaSettings } from './quota-settings.tsx';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { TenantQuotas } from './tenant-quotas.tsx';
import { TenantUsage } from './tenant-usage.tsx';
import { unreadReason } from './unread-reason.ts';

export const Quotas = (): ReactElement => (namespace() === '' ? <AllQuotas /> : <NamespaceQuotas />);

const NamespaceQuotas = (): ReactElement => (
  <>
    <PageHead title="Quotas" copies={copiesOf({ path: ADMIN_PATHS.tenantUsage, does: 'read' })}>
      <p>The usage of this namespace and its descendants. Limits are set in the root namespace.</p>
    </PageHead>
    <Permitted path={ADMIN_PATHS.tenantUsage}>
      <TenantUsage />
    </Permitted>
  </>
);

const AllQuotas = (): ReactElement => (
  <>
    <PageHead title="Quotas" copies={copiesOf({ path: 'sys/quotas/rate-limit', does: 'list' })}>
      <p>Limits on the request rate, the number of leases, and the resources of namespaces.</p>
    </PageHead>
    <h2>Rate limit quotas</h2>
    <Permitted path={ADMIN_PATHS.rateLimits}>
      <QuotaList type="rate-limit" />
    </Permitted>
    <h2>Lease count quotas</h2>
    <Permitted path={ADMIN_PATHS.leaseCounts}>
      <QuotaList type="lease-count" />
    </Permitted>
    <QuotaSettings />
    <TenantQuotas />
  </>
);

const Scope = ({ quota: { path, role, inheritable } }: { readonly quota: Quota }): ReactElement => (
  <>
    {path === '' ? inheritable ? 'All namespaces' : 'Root namespace' : <code>{path}</code>}
    {role !== '' && <small>Role {role}</small>}
  </>
);

const Limit = ({ quota }: { readonly quota: Quota }): ReactElement =>
  quota.type === 'rate-limit' ? (
    <>
      {count(quota.rate, 'request')} per {quota.interval === 1 ? 'second' : count(quota.interval, 'second')}
      <small>{GROUPING_LABELS[quota.group_by]}</small>
    </>
  ) : (
    <span className={quota.counter >= NEARLY_FULL * quota.max_leases ? 'warn' : undefined}>
      {quota.counter.toLocaleString('en-GB')} of {count(quota.max_leases, 'lease')} used
    </span>
  );

const columnsOf = (folder: string, access: Access): readonly Column<Row<Quota>>[] => [
  { title: 'Name', cell: ({ key }) => key },
  { title: 'Applies to', cell: ({ info }) => info && <Scope quota={info} /> },
  { title: 'Limit', cell: ({ key, info }) => (info ? <Limit quota={info} /> : unreadReason(access, folder + key)) },
];

function QuotaList({ type }: { readonly type: QuotaType }): ReactElement {
  const folder = `sys/quotas/${type}/`;
  const { query, rows, pager } = usePages({
    queryKey: ['quotas', type],
    list: (page, signal) => listQuotas(type, page, signal),
  });
  const mayCreate = useCapabilities([`${folder}*`]).may(`${folder}*`, 'update');
  const access = useCapabilities(rows.map(({ key }) => folder + key));
  const { may } = access;
  const [dialog, open] = useDialog();
  const actions = ({ key, info }: Row<Quota>): ReactElement => (
    <>
      {may(folder + key, 'read') && may(folder + key, 'update') && (
        <EditAction<Quota>
          row={{ key, info }}
          read={() => askData(`GET sys/quotas/${type}/{name}`, { name: key })}
          edit={(quota) => open((close) => <QuotaForm type={type} quota={quota} close={close} />)}
        />
      )}
      {may(folder + key, 'delete') && (
        <ActionButton
          verb="Delete"
          of={`the quota ${key}`}
          label={`Delete ${key}`}
          takesAway
          confirm="Its limit ends immediately. A less specific quota applies in its place, if there is one."
          act={() => ask(`DELETE sys/quotas/${type}/{name}`, { name: key })}
          done={`Deleted the quota ${key}.`}
          failed={UNCHANGED}
        />
      )}
    </>
  );
  return (
    <>
      <Loaded query={query} path={folder}>
        {() => (
          <Table
            rows={rows}
            keyOf={({ key }) => key}
            columns={columnsOf(folder, access)}
            actions={actions}
            empty="None yet."
          />
        )}
      </Loaded>
      {pager}
      {mayCreate && (
        <p className="row admin-pager">
          <NewButton
            label={`New ${QUOTA_NAMES[type]}`}
            run={() => open((close) => <QuotaForm type={type} close={close} />)}
          />
        </p>
      )}
      {dialog}
    </>
  );
}
