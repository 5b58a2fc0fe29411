import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { RowAction, useDialog } from './actions.tsx';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { linesOf } from './form-values.ts';
import type { Values } from './form-values.ts';
import { Loaded } from './loaded.tsx';
import { Facts } from './table.tsx';

interface SettingsProps<V extends Values> {
  readonly title: string;
  readonly path: string;
  readonly needsSudo?: boolean;
  readonly fields: readonly Field<V>[];
  readonly read: () => Promise<V>;
  readonly write: (values: V) => Promise<unknown>;
}

const textOf = (value: string | boolean = ''): string =>
  typeof value === 'boolean' ? (value ? 'Yes' : 'No') : linesOf(value).join(', ') || 'None';

/** The settings at one API path, if the token may read them. */
export function Settings<V extends Values>({
  title,
  path,
  needsSudo = false,
  fields,
  read,
  write,
}: SettingsProps<V>): ReactElement | null {
  const { may } = useCapabilities([path]);
  const mayRead = may(path, 'read') && (!needsSudo || may(path, 'sudo'));
  const query = useQuery({ queryKey: [path], queryFn: read, enabled: mayRead });
  const [dialog, open] = useDialog();
  const edit = (initial: V): void =>
    open((close) => (
      <FormDialog
        title={title}
        action="Save"
        fields={fields}
        initial={initial}
        isEdit
        stored={{ path: () => path, read }}
        save={write}
        done={() => `Saved the ${title.toLowerCase()}.`}
        close={close}
      />
    ));
  const { data } = query;
  if (!mayRead) return null;
  return (
    <section>
      <h2>
        {title}
        {data && may(path, 'update') && <RowAction verb="Edit" of={title.toLowerCase()} run={() => edit(data)} />}
      </h2>
      <Loaded query={query} path={path}>
        {(values) => (
          <Facts facts={Object.fromEntries(fields.map(({ name, label }) => [label, textOf(values[name])]))} />
        )}
      </Loaded>
      {dialog}
    </section>
  );
}
