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
import type { AzureMount } from './azure-mount.ts';
import { BOUNDS, roles } from './role.ts';
import type { Bounds } from './role.ts';

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'List the roles');

const fields = {
  name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  bound_service_principal_ids: field.commaStrings("Object IDs of the principals that may log in, or '*' for all."),
  bound_group_ids: field.commaStrings("IDs of groups, one of which the principal must be in, or '*' for any."),
  bound_subscription_ids: field.commaStrings('Subscriptions whose resources may log in.'),
  bound_resource_groups: field.commaStrings('Resource groups whose resources may log in.'),
  bound_locations: field.commaStrings('Locations whose virtual machines and scale sets may log in.'),
  bound_scale_sets: field.commaStrings('Scale sets whose virtual machines may log in.'),
  ...olderTokenFields,
  ...tokenFields,
};

const settingsResponse = returns.settings(fields, ['name']);

export const rolePath = definePath('role/:name', {
  fields,
  help: {
    synopsis: 'Creates, reads, updates and deletes a role.',
    description: 'A login must satisfy every bound of the role. Each role needs bound principals or bound groups.',
  },
  exists: (_: AzureMount, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: AzureMount, { name }, { view }) => {
      const role = await roles.get(view, name);
      if (!role) return undefined;
      const bounds = Object.fromEntries(BOUNDS.map((bound) => [bound, role.bounds[bound] ?? null]));
      const older = describeOlder(role.parameters, OLDER_TOKEN_NAMES, role.older);
      return { data: { ...bounds, ...describeTokenParameters(role.parameters), ...older } };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async ({ mount }: AzureMount, sent, { view }) => {
      const before = await roles.get(view, sent.name);
      const bounds: Bounds = Object.fromEntries(BOUNDS.map((bound) => [bound, sent[bound] ?? before?.bounds[bound]]));
      if (!BOUNDS.some((bound) => bounds[bound]?.length))
        throw badRequest('must have at least one bound constraint when creating/updating a role');
      const parameters = applyTokenFields(withNewerNames(sent), before?.parameters);
      const warnings: string[] = [];
      warnOfMaxTtl(parameters, mount.system, (text) => warnings.push(text));
      roles.put(view, sent.name, {
        bounds,
        parameters,
        older: deprecatedFields(sent, OLDER_TOKEN_NAMES, before?.older),
      });
      return { warnings };
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: AzureMount, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
