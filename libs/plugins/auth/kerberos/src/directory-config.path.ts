import { changedPeople, describePeople, peopleFields, withDefaultTimeouts } from '@coffer/ldap-client';
import { IMPORT_HEADER, claimAccount, credentialGuard, definePath, returns } from '@coffer/sdk';
import { bindUse, peopleConfig } from './config.ts';
import type { Kerberos } from './kerberos.ts';

const settingsResponse = returns.settings(peopleFields);

export const directoryConfigPath = definePath('config/ldap', {
  fields: peopleFields,
  headers: [IMPORT_HEADER],
  help: {
    synopsis: 'Configures the LDAP server that supplies groups, and the properties of issued tokens.',
    description: 'Distinguished names must be escaped according to RFC 4514. Usernames are escaped automatically.',
  },
  read: {
    summary: 'Read the configuration, without the passwords',
    response: settingsResponse,
    handler: async (_: Kerberos, _fields, { view }) => {
      const config = await peopleConfig.get(view);
      return config && { data: describePeople(config) };
    },
  },
  update: {
    summary: 'Update the configuration',
    response: returns.empty,
    handler: async (_: Kerberos, sent, context): Promise<undefined> => {
      const { view, warn, request } = context;
      const guard = await credentialGuard(context);
      const config = changedPeople(withDefaultTimeouts(sent, request.data), await peopleConfig.get(view), guard);
      if (sent.password_policy || (sent.schema && config.schema !== 'openldap'))
        warn('"schema" and "password_policy" have no effect: this auth method does not rotate bindpass');
      await claimAccount(context, peopleConfig.key, bindUse(config));
      peopleConfig.put(view, config);
    },
  },
});
