import { parseSelector } from '@coffer/kubernetes-api/objects';
import {
  OLDER_TOKEN_NAMES,
  applyTokenFields,
  badRequest,
  definePath,
  deprecatedFields,
  describeOlder,
  describeTokenParameters,
  field,
  listPath,
  olderTokenFields,
  returns,
  tokenFields,
  warnOfMaxTtl,
  withNewerNames,
} from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import type { Kubernetes } from './kubernetes.ts';
import { ALIAS_NAME_SOURCES, roles } from './role.ts';
import type { AliasNameSource, Role } from './role.ts';

const roleFields = {
  name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  bound_service_account_names: field.commaStrings('Names of the service accounts that may log in; `*` is a wildcard.'),
  bound_service_account_namespaces: field.commaStrings(
    'Kubernetes namespaces whose service accounts may log in; `*` is a wildcard.',
  ),
  bound_service_account_namespace_selector: field.string(
    'Label selector for additional namespaces, such as {"matchLabels": {"team": "web"}}, in JSON or YAML.',
  ),
  audience: field.string('Required audience of service account tokens.'),
  alias_name_source: field.string(
    'Source of the entity alias name: serviceaccount_uid (the default), or serviceaccount_name for namespace/name, which a recreated account inherits.',
    { allowedValues: ALIAS_NAME_SOURCES },
  ),
  ...olderTokenFields,
  ...tokenFields,
};

const describe = (role: Role) => ({
  bound_service_account_names: role.names,
  bound_service_account_namespaces: role.namespaces,
  bound_service_account_namespace_selector: role.namespaceSelector,
  ...(role.audience === '' ? {} : { audience: role.audience }),
  alias_name_source: role.aliasNameSource,
  ...describeTokenParameters(role.parameters),
  ...describeOlder(role.parameters, OLDER_TOKEN_NAMES, role.older),
});

const isAliasNameSource = (text: string): text is AliasNameSource =>
  (ALIAS_NAME_SOURCES as readonly string[]).includes(text);

/** @throws RequestError for a role that lets nobody in, or whom it lets in cannot be told */
function applyFields(fields: FieldValues<typeof roleFields>, before: Role | undefined): Role {
  const names = fields.bound_service_account_names ?? before?.names ?? [];
  const namespaces = fields.bound_service_account_namespaces ?? before?.namespaces ?? [];
  const namespaceSelector = fields.bound_service_account_namespace_selector ?? before?.namespaceSelector ?? '';
  const aliasNameSource = fields.alias_name_source || (before?.aliasNameSource ?? 'serviceaccount_uid');
  if (names.length === 0) throw badRequest('"bound_service_account_names" can not be empty');
  if (namespaces.length === 0 && namespaceSelector === '')
    throw badRequest(
      '"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set',
    );
  if ([names, namespaces].some((list) => list.length > 1 && list.includes('*')))
    throw badRequest('can not mix "*" with values');
  if (namespaceSelector !== '' && !parseSelector(namespaceSelector))
    throw badRequest(
      'invalid "bound_service_account_namespace_selector" configured: expected {"matchLabels": {…}} with one label or more',
    );
  if (!isAliasNameSource(aliasNameSource))
    throw badRequest(`invalid alias_name_source, must be one of: ${ALIAS_NAME_SOURCES.join(', ')}`);
  return {
    names,
    namespaces,
    namespaceSelector,
    audience: fields.audience ?? before?.audience ?? '',
    aliasNameSource,
    parameters: applyTokenFields(withNewerNames(fields), before?.parameters),
    older: deprecatedFields(fields, OLDER_TOKEN_NAMES, before?.older),
  };
}

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'List the roles');

const settingsResponse = returns.settings(roleFields, ['name']);

export const rolePath = definePath('role/:name', {
  fields: roleFields,
  help: { synopsis: 'Creates, reads, updates and deletes roles.' },
  exists: (_: Kubernetes, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: Kubernetes, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: describe(role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async ({ mount }: Kubernetes, fields, { view }) => {
      const role = applyFields(fields, await roles.get(view, fields.name));
      const warnings: string[] = [];
      warnOfMaxTtl(role.parameters, mount.system, (text) => warnings.push(text));
      if (role.audience === '')
        warnings.push(`role "${fields.name}" has no audience: it accepts tokens issued for any service`);
      roles.put(view, fields.name, role);
      return { warnings };
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: Kubernetes, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
