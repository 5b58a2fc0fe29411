import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Question } from '../../parts/question.tsx';
import { NewButton, RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { EnableAuditDevice } from './audit-device-form.tsx';
import { Loaded, Permitted, RootNamespaceOnly } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { useDone } from './use-done.ts';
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

const COLUMNS: readonly Column<AuditDevice>[] = [
  {
    title: 'Name',
    cell: (device) => (
      <>
        {nameOf(device)}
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
  const pathOf = (device: AuditDevice): string => `${DEVICES}/${nameOf(device)}`;
  const { may } = useCapabilities(devices.map(pathOf));
  const done = useDone('audit-devices');
  const disable = async (path: string): Promise<void> => {
    await ask('DELETE sys/audit/{path}', { path });
    done(`Disabled the audit device ${path}.`);
  };
  const confirm = (name: string): void =>
    open((close) => (
      <Question
        title={`Disable the audit device ${name}?`}
        action="Disable"
        takesAway
        act={() => disable(name)}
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
        <Table
          rows={devices}
          keyOf={nameOf}
          columns={COLUMNS}
          actions={actions}
          empty="No audit device is enabled, so requests are not audited."
        />
      )}
    </Loaded>
  );
}
