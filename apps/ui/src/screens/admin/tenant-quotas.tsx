import type { ReactElement } from 'react';
import { ask, askData, askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { Needs } from '../../parts/needs.tsx';
import { Question } from '../../parts/question.tsx';
import { NewButton, RowAction, useDialog } from './actions.tsx';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { segmentOf, unlessMissing } from './form-values.ts';
import { Loaded } from './loaded.tsx';
import { usePages } from './pages.tsx';
import type { Row } from './pages.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { NEARLY_FULL } from './quota-api.ts';
import { Settings } from './settings.tsx';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { LIMIT_FIELDS, RESOURCES, RESOURCE_LABELS, amountOf, limitValues, limitsOf } from './tenant-quota-api.ts';
import type { LimitValues, Resource, TenantQuota } from './tenant-quota-api.ts';
import { useDone } from './use-done.ts';

const FOLDER = ADMIN_PATHS.tenantQuotas;

type QuotaValues = Readonly<Record<Resource | 'path', string>>;

const FIELDS: readonly Field<QuotaValues>[] = [
  { name: 'path', label: 'Namespace', isKey: true, isRequired: true },
  ...LIMIT_FIELDS,
];

const valuesOf = (quota?: TenantQuota): QuotaValues => ({ path: quota?.path ?? '', ...limitValues(quota) });

/** @throws ApiError 400 */
const pathOf = ({ path }: QuotaValues): string =>
  path
    .trim()
    .replace(/^\/|\/$/g, '')
    .split('/')
    .map((name) => segmentOf('Namespace', name))
    .join('/');

function usageCell(quota: TenantQuota, resource: Resource): ReactElement {
  const [used, limit] = [quota.usage[resource], quota[`max_${resource}`]];
  return (
    <>
      <span className={used && limit >= 0 && used >= NEARLY_FULL * limit ? 'warn' : undefined}>
        {amountOf(resource, used)}
      </span>
      <small>{limit < 0 ? 'No limit' : `of ${amountOf(resource, limit)}`}</small>
    </>
  );
}

const COLUMNS: readonly Column<Row<TenantQuota>>[] = [
  { title: 'Namespace', cell: ({ key }) => `${key}/` },
  ...RESOURCES.map((resource): Column<Row<TenantQuota>> => ({
    title: RESOURCE_LABELS[resource],
    isWide: resource !== 'storage_bytes',
    cell: ({ info }) => (info ? usageCell(info, resource) : 'No permission'),
  })),
];

interface FormProps {
  /** Undefined for a new one. */
  readonly quota?: TenantQuota;
  readonly close: () => void;
}

function TenantQuotaForm({ quota, close }: FormProps): ReactElement {
  const done = useDone('quotas');
  const read = async (values: QuotaValues): Promise<QuotaValues | undefined> => {
    const stored = await unlessMissing(askData('GET sys/quotas/tenant/{path}', { path: pathOf(values) }));
    return stored && valuesOf(stored);
  };
  const save = async (values: QuotaValues): Promise<void> => {
    await ask('POST sys/quotas/tenant/{path}', { path: pathOf(values), ...limitsOf(values) });
    done(`Saved the quota of ${pathOf(values)}.`);
  };
  return (
    <FormDialog
      title={quota ? `Edit the quota of ${quota.path}` : 'New tenant quota'}
      action="Save"
      fields={FIELDS}
      initial={valuesOf(quota)}
      isEdit={quota !== undefined}
      stored={{ path: (values) => FOLDER + pathOf(values), read, needsSudo: true }}
      save={save}
      close={close}
    />
  );
}

function TenantQuotaList(): ReactElement {
  const { query, rows, pager } = usePages({
    queryKey: ['quotas', 'tenant'],
    list: (page, signal) => askList('LIST sys/quotas/tenant', { ...page, detailed: true }, { signal }),
  });
  const { may } = useCapabilities(['*', ...rows.map(({ key }) => key)].map((key) => FOLDER + key));
  const mayDo = (key: string, operation: 'update' | 'delete'): boolean =>
    may(FOLDER + key, operation) && may(FOLDER + key, 'sudo');
  const done = useDone('quotas');
  const [dialog, open] = useDialog();
  const remove = async (path: string): Promise<void> => {
    await ask('DELETE sys/quotas/tenant/{path}', { path });
    done(`Deleted the quota of ${path}.`);
  };
  const confirm = (path: string): void =>
    open((close) => (
      <Question title={`Delete the quota of ${path}?`} action="Delete" takesAway act={() => remove(path)} close={close}>
        <p>Its limits end immediately. Those of its parent namespaces still apply.</p>
      </Question>
    ));
  const actions = ({ key, info }: Row<TenantQuota>): ReactElement => (
    <>
      {info && mayDo(key, 'update') && (
        <RowAction
          verb="Edit"
          of={`the quota of ${key}`}
          run={() => open((close) => <TenantQuotaForm quota={info} close={close} />)}
        />
      )}
      {mayDo(key, 'delete') && (
        <RowAction verb="Delete" of={`the quota of ${key}`} isDestructive run={() => confirm(key)} />
      )}
    </>
  );
  return (
    <>
      <h2>Tenant quotas</h2>
      <Loaded query={query} path={FOLDER}>
        {() => <Table rows={rows} keyOf={({ key }) => key} columns={COLUMNS} actions={actions} empty="None yet." />}
      </Loaded>
      {pager}
      {mayDo('*', 'update') && (
        <p className="row admin-pager">
          <NewButton label="New tenant quota" run={() => open((close) => <TenantQuotaForm close={close} />)} />
        </p>
      )}
      {dialog}
    </>
  );
}

/** The quotas of all namespaces and the defaults for new ones, as far as the token may read them. */
export function TenantQuotas(): ReactElement {
  const { may } = useCapabilities([FOLDER]);
  return (
    <>
      {may(FOLDER, 'list') &&
        (may(FOLDER, 'sudo') ? (
          <TenantQuotaList />
        ) : (
          <Needs what="Listing tenant quotas" capability="sudo" path={FOLDER} />
        ))}
      <Settings<LimitValues>
        title="Limits of new namespaces"
        path="sys/quotas/tenant-defaults"
        needsSudo
        fields={LIMIT_FIELDS}
        read={async () => limitValues(await askData('GET sys/quotas/tenant-defaults'))}
        write={(values) => ask('POST sys/quotas/tenant-defaults', limitsOf(values))}
      />
    </>
  );
}
