import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { ConditionList } from '../../conditions/findings.tsx';
import { useConditions } from '../../conditions/use-conditions.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Question } from '../../parts/question.tsx';
import { listed } from '../../words/time.ts';
import { NewButton, RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { EnableAuditDevice } from './audit-device-form.tsx';
import { Loaded, Permitted, RootNamespaceOnly } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import type { Data } from '@coffer/api-types';

type AuditDevice = Data<'GET sys/audit'>[string];

const DEVICES = ADMIN_PATHS.auditDevices;

const nameOf = ({ path }: AuditDevice): string => path.replace(/\/$/, '');

export function AuditDevices(): ReactElement {
  const { may } = useCapabilities([`${DEVICES}/*`]);
  const [dialog, open] = useDialog();
  const mayEnable = namespace() === '' && may(`${DEVICES}/*`, 'update') && may(`${DEVICES}/*`, 'sudo');
  const enable = (): void => open((close) => <EnableAuditDevice close={close} />);
  return (
    <>
      <PageHead
        title="Audit devices"
        copies={copiesOf({ path: 'sys/audit', does: 'read', needsSudo: true })}
        action={mayEnable && <NewButton label="Enable a device" run={enable} />}
      >
        <p>Where each node records every request and response.</p>
      </PageHead>
      <RootNamespaceOnly>
        <Permitted path={DEVICES} needsSudo>
          <DeviceList open={open} />
        </Permitted>
      </RootNamespaceOnly>
      {dialog}
    </>
  );
}

/** Says on which nodes a device fails. */
function failureOf(device: AuditDevice, failures: readonly Condition[]): string | undefined {
  const own = failures.filter(({ path }) => path === `${DEVICES}/${device.path}`);
  if (own.length === 0) return undefined;
  const nodes = own.flatMap(({ node }) => node || []);
  return nodes.length > 0 ? `Failing on ${listed(nodes)}` : 'Failing';
}

const columnsOf = (failures: readonly Condition[]): readonly Column<AuditDevice>[] => [
  {
    title: 'Name',
    cell: (device) => (
      <>
        {nameOf(device)} <b className="bad">{failureOf(device, failures)}</b>
        <small>{device.description}</small>
      </>
    ),
  },
  { title: 'Type', isWide: true, cell: ({ type }) => type },
  {
    title: 'Options',
    cell: ({ options }) =>
      Object.entries(options).map(([key, value]) => (
        <div key={key}>
          <code>
            {key}={value}
          </code>
        </div>
      )),
  },
];

const readDevices = async (): Promise<readonly AuditDevice[]> => Object.values(await askData('GET sys/audit'));

function DeviceList({ open }: { readonly open: Open }): ReactElement {
  const query = useQuery({ queryKey: ['audit-devices', 'list'], queryFn: readDevices });
  const devices = query.data ?? [];
  const failures = useConditions().conditions.filter(({ code }) => code === 'audit-device-failing');
  const pathOf = (device: AuditDevice): string => `${DEVICES}/${nameOf(device)}`;
  const { may } = useCapabilities(devices.map(pathOf));
  const confirm = (name: string): void =>
    open((close) => (
      <Question
        title={`Disable the audit device ${name}?`}
        action="Disable"
        takesAway
        act={() => ask('DELETE sys/audit/{path}', { path: name })}
        done={`Disabled the audit device ${name}.`}
        close={close}
      >
        {devices.length === 1 && <p className="trouble">This is the only device. No request will be audited.</p>}
        {devices.length > 1 && devices.every((other) => nameOf(other) === name || other.options.filter) && (
          <p className="trouble">All other devices have a filter. Requests that match none will not be audited.</p>
        )}
        <p>Its log is kept, but its HMAC key is destroyed: hashed values in the log can no longer be matched.</p>
      </Question>
    ));
  const actions = (device: AuditDevice): ReactElement | false =>
    may(pathOf(device), 'delete') &&
    may(pathOf(device), 'sudo') && (
      <RowAction verb="Disable" of={nameOf(device)} isDestructive run={() => confirm(nameOf(device))} />
    );
  return (
    <Loaded query={query} path={DEVICES}>
      {() => (
        <>
          {failures.length > 0 && <ConditionList conditions={failures} />}
          <Table
            rows={devices}
            keyOf={nameOf}
            columns={columnsOf(failures)}
            actions={actions}
            empty="No audit device is enabled, so requests are not audited."
          />
        </>
      )}
    </Loaded>
  );
}
