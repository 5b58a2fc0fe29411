import { directoryServer } from '@coffer/ldap-client';
import { isNoPassword, userName } from '@coffer/outside-login';
import { RequestError, badRequest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import { refusal } from './ask-directory.ts';
import { configOf } from './config.ts';
import type { Ldap } from './ldap.ts';
import { accessOf } from './mappings.ts';

export const loginPath = definePath('login/:username+', {
  fields: {
    username: field.name('Name of the user.'),
    password: field.string('Password of the user.', { default: '', secret: true }),
  },
  help: { synopsis: 'Authenticates with an LDAP username and password.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (ldap: Ldap, { username, password }, context) => {
      const { view, request, warn } = context;
      const config = await configOf(view);
      const { parameters, search } = config;
      // Said of the place alone, before any name is looked at.
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs))
        throw new RequestError('permission-denied');
      const name = userName(username, search.case_sensitive_names);
      if (name === '') throw badRequest('missing username');
      if (isNoPassword(password) && search.deny_null_bind)
        throw badRequest('password cannot be of zero length when passwordless binds are being denied');
      const person = await ldap.personFor(context, config, { name, password });
      if (person.groups.length === 0)
        warn(
          `no LDAP groups found in groupDN "${search.groupdn}"; only policies from locally-defined groups available`,
        );
      const { policies, groupAliases } = await accessOf(ldap.mount, context, config, { ...person, name });
      return {
        data: {},
        login: {
          displayName: name,
          policies,
          // As typed, as in Vault. Policies see the alias, whose name has one spelling.
          metadata: { username },
          alias: { name: person.aliasName, metadata: { name } },
          groupAliases,
          parameters,
          renewable: true,
          internal: { username: name, password: ldap.passwords.seal(password, directoryServer(config.directory)) },
          refusal,
        },
      };
    },
  },
});
