import { decodeBase64 } from '@coffer/byte-tools';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { serviceConfig } from './config.ts';
import type { Kerberos } from './kerberos.ts';
import { KeytabError, readKeytab } from './keytab.ts';

/** @throws RequestError */
function checkKeytab(keytab: string): void {
  const bytes = decodeBase64(keytab, 'invalid keytab: ');
  try {
    readKeytab(bytes);
  } catch (error) {
    if (!(error instanceof KeytabError)) throw error;
    throw badRequest(`invalid keytab: ${error.message}`);
  }
}

export const configPath = definePath('config', {
  fields: {
    keytab: field.string('The keys of the service: a keytab, in base64.', { secret: true }),
    service_account: field.string('Whose keys of the keytab are used.'),
    remove_instance_name: field.bool(
      'Whether ann/admin is searched in the directory as ann, and names in the keytab are cut alike.',
      { default: false },
    ),
    add_group_aliases: field.bool('Whether groups of the directory become aliases of groups here.', {
      default: false,
    }),
  },
  help: { synopsis: 'Says who this service is to Kerberos.' },
  read: {
    summary: 'The configuration, without its keys',
    handler: async (_: Kerberos, _fields, { view }): Promise<Response | undefined> => {
      const config = await serviceConfig.get(view);
      return (
        config && {
          data: {
            service_account: config.serviceAccount,
            add_group_aliases: config.addsGroupAliases,
            remove_instance_name: config.removesInstance,
          },
        }
      );
    },
  },
  update: {
    summary: 'Set the configuration',
    handler: (_: Kerberos, { service_account: serviceAccount, ...sent }, { view }): undefined => {
      // The program `base64` breaks lines.
      const keytab = sent.keytab?.replaceAll(/[\r\n]/g, '');
      if (!serviceAccount) throw badRequest('data does not contain service_account');
      if (!keytab) throw badRequest('data does not contain keytab');
      checkKeytab(keytab);
      serviceConfig.put(view, {
        keytab,
        serviceAccount,
        removesInstance: sent.remove_instance_name,
        addsGroupAliases: sent.add_group_aliases,
      });
    },
  },
});
