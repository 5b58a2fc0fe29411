import {
  SCHEMAS,
  describeDirectory,
  directoryFields,
  directorySettings,
  rotationState,
  searchFields,
  searchSettings,
  withDefaultTimeouts,
} from '@coffer/ldap-client';
import type { Schema } from '@coffer/ldap-client';
import { badRequest, definePath, describeUnscheduledRotation, field, unscheduledRotationFields } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { CONFIG, CREDENTIAL_TYPES, configs } from './config.ts';
import type { Config, CredentialType } from './config.ts';
import type { Ldap } from './ldap.ts';

/** Attributes that hold the names of users. */
const USER_ATTRIBUTES: Readonly<Record<Schema, string>> = { openldap: 'cn', racf: 'racfid', ad: 'userPrincipalName' };

function schemaOf(text: string): Schema {
  const found = SCHEMAS.find((schema) => schema === text);
  if (found) return found;
  throw badRequest(`the configured schema ${text} is not valid. Supported schemas: [${SCHEMAS.join(' ')}]`);
}

/** @throws RequestError */
function credentialTypeOf(text: string): CredentialType {
  // Vault stores them as 1 and 2, and its OpenAPI document has 1 as the default.
  const wanted = text === '' || text === '0' ? 'password' : text;
  const found = CREDENTIAL_TYPES.find((type, at) => wanted === type || wanted === String(at + 1));
  if (found) return found;
  throw badRequest(`credential_type: expected password or phrase, got ${JSON.stringify(text)}`);
}

const OF_ROLES = { noEffect: 'set it on each role or library' };

export const configPath = definePath('config', {
  fields: {
    ...directoryFields,
    ...searchFields,
    schema: field.string('How the directory keeps passwords; openldap if not given.', { allowedValues: SCHEMAS }),
    credential_type: field.string('With the racf schema: whether passwords or password phrases are set.', {
      allowedValues: CREDENTIAL_TYPES,
    }),
    ttl: field.duration('Default TTL of passwords.', OF_ROLES),
    max_ttl: field.duration('Maximum TTL of passwords.', OF_ROLES),
    self_managed: field.bool('Accounts change their own passwords.', { rejected: 'binddn changes all passwords' }),
    ...unscheduledRotationFields,
    length: field.int('Length of passwords that are made here.', { deprecated: true }),
    skip_static_role_import_rotation: field.bool(
      'Whether accounts of new static roles keep their passwords until the first time comes.',
    ),
  },
  help: {
    synopsis: 'Says where the directory is, and as whom to change it.',
    description:
      'Users are found by userattr below userdn. What concerns groups and logins is kept, and has no effect here.',
  },
  exists: async (_: Ldap, _fields, { view }) => configs.has(view, CONFIG),
  read: {
    summary: 'The configuration, without its passwords',
    handler: async (_: Ldap, _fields, { view }): Promise<Response | undefined> => {
      const config = await configs.get(view, CONFIG);
      if (!config) return undefined;
      const { password_policy: policy, ...search } = config.search;
      return {
        data: {
          ...describeDirectory(config.directory),
          ...search,
          schema: config.schema,
          credential_type: config.credentialType ?? 'password',
          ...describeUnscheduledRotation(config.rotationIsDisabled),
          skip_static_role_import_rotation: config.skipsImportRotation,
          ...(policy === '' ? {} : { password_policy: policy }),
          ...(config.passwordLength === 0 ? {} : { length: config.passwordLength }),
          ...(config.changedMs === undefined
            ? {}
            : { last_bind_password_rotation: new Date(config.changedMs).toISOString() }),
        },
      };
    },
  },
  update: {
    summary: 'Change the configuration',
    handler: async (_: Ldap, sent, { view, warn, request }): Promise<undefined> => {
      const before = await configs.get(view, CONFIG);
      const schema = sent.schema === undefined ? (before?.schema ?? 'openldap') : schemaOf(sent.schema);
      const search = searchSettings(sent, before?.search);
      const config: Config = {
        ...before,
        directory: directorySettings(withDefaultTimeouts(sent, request.data), before?.directory),
        search: before || sent.userattr ? search : { ...search, userattr: USER_ATTRIBUTES[schema] },
        schema,
        credentialType: credentialTypeOf(sent.credential_type ?? before?.credentialType ?? ''),
        rotationIsDisabled: sent.disable_automated_rotation ?? before?.rotationIsDisabled ?? false,
        passwordLength: sent.length ?? before?.passwordLength ?? 0,
        skipsImportRotation: sent.skip_static_role_import_rotation ?? before?.skipsImportRotation ?? false,
        ...rotationState(sent, before),
      };
      if (config.search.password_policy !== '' && config.passwordLength > 0)
        throw badRequest("cannot set both 'password_policy' and 'length'");
      if (config.passwordLength < 0 || config.passwordLength > 1000)
        throw badRequest(`length: expected 1 to 1000 characters, got ${String(config.passwordLength)}`);
      const { bindDn, bindPassword } = config.directory;
      const { userdn, upndomain } = config.search;
      if ((bindDn === '' || bindPassword === '') && userdn === '' && upndomain === '')
        throw badRequest('nobody to ask the directory as: expected binddn and bindpass, or userdn or upndomain');
      if (sent.credential_type === 'phrase' && schema !== 'racf')
        warn('credential_type has no effect unless schema is racf');
      configs.put(view, CONFIG, config);
    },
  },
  delete: {
    summary: 'Remove the configuration; passwords are changed again once there is another one',
    handler: (_: Ldap, _fields, { view }): undefined => {
      configs.delete(view, CONFIG);
    },
  },
});
