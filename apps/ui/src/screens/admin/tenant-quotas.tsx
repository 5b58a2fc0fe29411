import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask, askData, askList } from '../../api/ask.ts';
import { lacks, useCapabilities } from '../../api/capabilities.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { Needs } from '../../parts/needs.tsx';
import { NewButton, RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { pathOf, unlessMissing } from './form-values.ts';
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

const FOLDER = ADMIN_PATHS.tenantQuotas;

type QuotaValues = Readonly<Record<Resource | 'path', string>>;

const PATH_FIELD = { name: 'path', label: 'Namespace', isKey: true, isRequired: true } as const;
const FIELDS: readonly Field<QuotaValues>[] = [PATH_FIELD, ...LIMIT_FIELDS];

const valuesOf = (quota?: TenantQuota): QuotaValues => ({ path: quota?.path ?? '', ...limitValues(quota) });

/** @throws ApiError 400 */
const namespaceOf = ({ path }: Pick<QuotaValues, 'path'>): string => pathOf('Namespace', path);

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
  readonly quota?: TenantQuota | undefined;
  /** The namespace of a new one. */
  readonly path?: string;
  readonly close: () => void;
}

function TenantQuotaForm({ quota, path = '', close }: FormProps): ReactElement {
  const read = async (values: QuotaValues): Promise<QuotaValues | undefined> => {
    const stored = await unlessMissing(askData('GET sys/quotas/tenant/{path}', { path: namespaceOf(values) }));
    return stored && valuesOf(stored);
  };
  const save = async (values: QuotaValues): Promise<void> => {
    await ask('POST sys/quotas/tenant/{path}', { path: namespaceOf(values), ...limitsOf(values) });
  };
  return (
    <FormDialog
      title={quota ? `Edit the quota of ${quota.path}` : 'New tenant quota'}
      action="Save"
      fields={FIELDS}
      initial={quota ? valuesOf(quota) : { ...valuesOf(), path }}
      isEdit={quota !== undefined}
      stored={{ path: (values) => FOLDER + namespaceOf(values), read, needsSudo: true }}
      save={save}
      done={(values) => `Saved the quota of ${namespaceOf(values)}.`}
      close={close}
    />
  );
}

/** Asks for the namespace first. Most have a quota already, from the limits of new namespaces, which is then edited. */
function ChooseNamespace({ open, close }: { readonly open: Open; readonly close: () => void }): ReactElement {
  const queries = useQueryClient();
  const next = async (values: Pick<QuotaValues, 'path'>): Promise<void> => {
    const path = namespaceOf(values);
    const quota = (await lacks(queries, FOLDER + path, 'read', 'sudo'))
      ? undefined
      : await unlessMissing(askData('GET sys/quotas/tenant/{path}', { path }));
    open((closeForm) => <TenantQuotaForm quota={quota} path={path} close={closeForm} />);
  };
  return (
    <FormDialog
      title="New tenant quota"
      action="Continue"
      fields={[PATH_FIELD]}
      initial={{ path: '' }}
      save={next}
      close={close}
    >
      <p>If the namespace has a quota already, you edit that one.</p>
    </FormDialog>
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
  const [dialog, open] = useDialog();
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
        <ActionButton
          verb="Delete"
          of={`the quota of ${key}`}
          takesAway
          confirm="Its limits end immediately. Those of its parent namespaces still apply."
          act={() => ask('DELETE sys/quotas/tenant/{path}', { path: key })}
          done={`Deleted the quota of ${key}.`}
          failed={UNCHANGED}
        />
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
          <NewButton
            label="New tenant quota"
            run={() => open((close) => <ChooseNamespace open={open} close={close} />)}
          />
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
