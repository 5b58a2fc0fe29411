import { definePath, listPath, returns, warnOfMaxTtl } from '@coffer/sdk';
import { configs } from './config.ts';
import type { JwtMount } from './jwt-mount.ts';
import { checkLoggedRole } from './logged-role.ts';
import { refuseStrangers } from './public-issuers.ts';
import { describeRole, roleFields, roleOf } from './role-fields.ts';
import { roles } from './role.ts';

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'List the roles');

const settingsResponse = returns.settings(roleFields, ['name']);

export const rolePath = definePath('role/:name', {
  fields: roleFields,
  limitedBy: ['config'],
  help: {
    synopsis: 'Creates, reads, updates and deletes a role.',
    description: 'A role defines which JWTs are accepted, and the properties of the tokens that it issues.',
  },
  exists: (_: JwtMount, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: JwtMount, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: describeRole(role) };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    checkLogged: checkLoggedRole,
    handler: async ({ mount }: JwtMount, sent, { view }) => {
      const role = roleOf(sent, await roles.get(view, sent.name), mount.system.maxLeaseTtlSeconds());
      const config = await configs.get(view);
      if (config) refuseStrangers(config, role);
      const warnings: string[] = [];
      warnOfMaxTtl(role.parameters, mount.system, (text) => warnings.push(text));
      if (role.missingGroups && role.groupsClaim === '')
        warnings.push('"missing_groups" has no effect: the role has no groups_claim');
      if (role.logsClaims)
        warnings.push(
          'verbose_oidc_logging has been enabled for this role. This is not recommended in production since sensitive information may be present in OIDC responses.',
        );
      roles.put(view, sent.name, role);
      return { warnings };
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: JwtMount, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
