import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { pairsOf, segmentOf } from './form-values.ts';

const NEW_DEVICE = {
  type: 'file',
  name: '',
  description: '',
  file_path: '',
  rotate_bytes: '',
  rotate_duration: '',
  address: '',
  socket_type: 'tcp',
  facility: '',
  tag: '',
  hashesAccessors: true,
  elidesLists: false,
  filter: '',
  isFallback: false,
  more: '',
};

type DeviceValues = Readonly<typeof NEW_DEVICE>;

/** The fields that are options of one type of device, under the names of those options. */
const TYPE_FIELDS: Readonly<Record<string, readonly Field<DeviceValues>[]>> = {
  file: [
    {
      name: 'file_path',
      label: 'File path',
      hint: 'On every node, such as /var/log/coffer/audit.log; or stdout.',
      isRequired: true,
    },
    { name: 'rotate_bytes', label: 'Rotate at size', hint: 'In bytes. Optional.' },
    { name: 'rotate_duration', label: 'Rotate after', hint: 'A duration, such as 24h. Optional.' },
  ],
  socket: [
    { name: 'address', label: 'Address', hint: 'host:port, or the path of a Unix socket.', isRequired: true },
    { name: 'socket_type', label: 'Protocol', choices: { tcp: 'TCP', udp: 'UDP', unix: 'Unix socket' } },
  ],
  syslog: [
    { name: 'facility', label: 'Facility', hint: 'Optional, such as LOCAL0.' },
    { name: 'tag', label: 'Tag', hint: 'Optional.' },
  ],
};

const FIELDS: readonly Field<DeviceValues>[] = [
  { name: 'type', label: 'Type', choices: { file: 'File', socket: 'Socket', syslog: 'Syslog' } },
  { name: 'name', label: 'Name', isRequired: true },
  { name: 'description', label: 'Description' },
  ...Object.entries(TYPE_FIELDS).flatMap(([type, fields]) =>
    fields.map((field) => ({ ...field, isShown: (values: DeviceValues) => values.type === type })),
  ),
  { name: 'isFallback', label: 'Fallback: log only what no other device logs' },
  {
    name: 'filter',
    label: 'Filter',
    hint: 'Optional, such as mount_type == "kv".',
    isShown: ({ isFallback }) => !isFallback,
  },
  { name: 'hashesAccessors', label: 'Hash token accessors' },
  { name: 'elidesLists', label: 'Log only the number of keys in list responses' },
  {
    name: 'more',
    label: 'Other options',
    hint: 'One key=value on each line, such as format=jsonx.',
    isMultiline: true,
  },
];

function optionsOf(values: DeviceValues): Record<string, string> {
  const own = (TYPE_FIELDS[values.type] ?? []).map(({ name }) => [name, String(values[name]).trim()] as const);
  return {
    ...Object.fromEntries(own.filter(([, value]) => value !== '')),
    ...(!values.hashesAccessors && { hmac_accessor: 'false' }),
    ...(values.elidesLists && { elide_list_responses: 'true' }),
    ...(values.isFallback ? { fallback: 'true' } : values.filter.trim() !== '' && { filter: values.filter.trim() }),
    ...pairsOf('Other options', values.more),
  };
}

/** The server rejects a name that is in use, so no device is overwritten. */
export function EnableAuditDevice({ close }: { readonly close: () => void }): ReactElement {
  const save = async (values: DeviceValues): Promise<void> => {
    const { type, description } = values;
    const path = segmentOf('Name', values.name);
    await ask('POST sys/audit/{path}', { path, type, description, options: optionsOf(values) });
  };
  return (
    <FormDialog
      title="Enable an audit device"
      action="Enable"
      fields={FIELDS}
      initial={NEW_DEVICE}
      save={save}
      done={({ name }) => `Enabled the audit device ${name}.`}
      close={close}
    >
      <p>Requests fail while no enabled device can record them. Options cannot be changed later.</p>
    </FormDialog>
  );
}
