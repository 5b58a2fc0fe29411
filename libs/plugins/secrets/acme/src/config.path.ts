import { badRequest, definePath, field, parseCidr, refuseUnopened } from '@coffer/sdk';
import { nameServerOf } from './dns/names.ts';
import { config, writtenConfig } from './records.ts';
import type { Acme } from './records.ts';

export const configPath = definePath('config', {
  fields: {
    allowed_internal_addresses: field.commaStrings(
      'Blocks of private addresses at which authorities and name servers may be; public ones always may.',
      { spelling: 'cidr', asWritten: true },
    ),
    dns_resolver: field.string('Name server for CNAMEs and zones, as address:port; those of the system if empty.'),
  },
  help: { synopsis: 'Says which addresses the mount may call.' },
  read: {
    summary: 'The settings',
    handler: async (_: Acme, _fields, { view }) => {
      const { allowedAddresses, resolver } = await writtenConfig(view);
      return { data: { allowed_internal_addresses: allowedAddresses, dns_resolver: resolver } };
    },
  },
  update: {
    summary: 'Change the settings',
    handler: async ({ mount }: Acme, sent, { view }): Promise<undefined> => {
      const before = await writtenConfig(view);
      const { allowed_internal_addresses: allowed = before.allowedAddresses } = sent;
      const { dns_resolver: server = before.resolver } = sent;
      const wrong = allowed.find((text) => !parseCidr(text));
      if (wrong !== undefined)
        throw badRequest(`allowed_internal_addresses: expected blocks like "10.0.0.0/8", got "${wrong}"`);
      await refuseUnopened(mount.system, 'allowed_internal_addresses', allowed);
      const resolver = server === '' ? '' : nameServerOf('dns_resolver', server, allowed);
      config.put(view, { allowedAddresses: allowed, resolver });
    },
  },
});
