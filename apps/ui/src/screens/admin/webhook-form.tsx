import type { ReactElement } from 'react';
import { detailOf } from '../../api/api-error.ts';
import { ask, askData } from '../../api/ask.ts';
import { namespace } from '../../api/namespace.ts';
import { fieldError } from '../../parts/field-error.ts';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { itemsOf, segmentOf, unlessMissing } from './form-values.ts';
import { ADMIN_PATHS } from './paths.ts';
import type { OneTimeSecret } from './shown-once.tsx';
import type { Data } from '@coffer/api-types';

export type Webhook = Data<'GET sys/events/webhooks/{name}'>;

const NEW_WEBHOOK = { name: '', url: '', types: '*', namespaces: '', filter: '', secret: '', caPem: '' };

type WebhookValues = Readonly<typeof NEW_WEBHOOK>;

const FIELDS: readonly Field<WebhookValues>[] = [
  { name: 'name', label: 'Name', isKey: true, isRequired: true },
  { name: 'url', label: 'URL', hint: 'Each event is sent here in a POST request.', isRequired: true },
  { name: 'types', label: 'Event types', hint: 'Comma-separated, such as kv-v2/data-*.', isRequired: true },
  { name: 'namespaces', label: 'Child namespaces', hint: 'Comma-separated; * for all. Empty: only this namespace.' },
  { name: 'filter', label: 'Filter', hint: 'Optional, such as data_path == "secret/data/app".' },
  { name: 'secret', label: 'Signing secret', hint: 'Empty: keep the current one, or generate one.', isSecret: true },
  { name: 'caPem', label: 'CA certificates', hint: "In PEM. Empty: use the system's.", isMultiline: true },
];

const valuesOf = ({ name, url, event_types: types, namespaces, filter, ca_pem: caPem }: Webhook): WebhookValues => ({
  name,
  url,
  types: types.join(', '),
  namespaces: namespaces.join(', '),
  filter,
  secret: '',
  caPem,
});

async function read({ name }: WebhookValues): Promise<WebhookValues | undefined> {
  const webhook = await unlessMissing(askData('GET sys/events/webhooks/{name}', { name: segmentOf('Name', name) }));
  return webhook && valuesOf(webhook);
}

/** The server names the API field that allows private addresses; this page has an input for it. */
function nameSetting(error: unknown): never {
  const address = detailOf(error, 'private-address');
  if (!address) throw error;
  const setting = `"Allowed private addresses", under "Webhook settings" on this page${namespace() === '' ? '' : ' in the root namespace'}`;
  throw fieldError('URL', `${address.host} is a private address: expected a public one, or one within ${setting}`);
}

interface WebhookFormProps {
  /** Undefined for a new one. */
  readonly webhook?: Webhook;
  readonly show: (secret: OneTimeSecret) => void;
  readonly close: () => void;
}

export function WebhookForm({ webhook, show, close }: WebhookFormProps): ReactElement {
  const save = async (values: WebhookValues): Promise<void> => {
    const name = segmentOf('Name', values.name);
    const response = await ask('POST sys/events/webhooks/{name}', {
      name,
      url: values.url.trim(),
      event_types: itemsOf(values.types),
      namespaces: itemsOf(values.namespaces),
      filter: values.filter,
      secret: values.secret.trim(),
      ca_pem: values.caPem,
    }).catch(nameSetting);
    if (response?.data) show({ label: 'signing secret', of: name, value: response.data.secret });
  };
  return (
    <FormDialog
      title={webhook ? `Edit ${webhook.name}` : 'New webhook'}
      action="Save"
      fields={FIELDS}
      initial={webhook ? valuesOf(webhook) : NEW_WEBHOOK}
      isEdit={webhook !== undefined}
      stored={{ path: ({ name }) => ADMIN_PATHS.webhooks + name.trim(), read, needsSudo: true }}
      save={save}
      done={({ name }) => `Saved the webhook ${name}.`}
      close={close}
    />
  );
}
