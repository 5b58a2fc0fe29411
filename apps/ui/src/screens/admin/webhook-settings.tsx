import type { ReactElement } from 'react';
import { ask, askData } from '../../api/ask.ts';
import { itemsOf } from './form-values.ts';
import { Settings } from './settings.tsx';

const HINT = 'IP addresses or CIDR blocks, one on each line. Webhooks of all namespaces may target them.';

export const WebhookSettings = (): ReactElement => (
  <Settings
    title="Webhook settings"
    path="sys/events/config"
    needsSudo
    fields={[{ name: 'addresses', label: 'Allowed private addresses', hint: HINT, isMultiline: true }]}
    read={async () => ({ addresses: (await askData('GET sys/events/config')).allowed_internal_addresses.join('\n') })}
    write={({ addresses }) => ask('POST sys/events/config', { allowed_internal_addresses: itemsOf(addresses) })}
  />
);
