import { definePath, listPath, warnOfMaxTtl } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { configs } from './config.ts';
import type { JwtMount } from './jwt-mount.ts';
import { refuseStrangers } from './public-issuers.ts';
import { describeRole, roleFields, roleOf } from './role-fields.ts';
import { roles } from './role.ts';

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'The roles');

export const rolePath = definePath('role/:name', {
  fields: roleFields,
  help: {
    synopsis: 'Makes, shows, changes and removes a role.',
    description: 'A role says which tokens of the issuer are let in, and what they get.',
  },
  exists: (_: JwtMount, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    handler: async (_: JwtMount, { name }, { view }): Promise<Response | undefined> => {
      const role = await roles.get(view, name);
      return role && { data: describeRole(role) };
    },
  },
  update: {
    summary: 'Make or change a role',
    handler: async ({ mount }: JwtMount, sent, { view, warn }): Promise<undefined> => {
      const role = roleOf(sent, await roles.get(view, sent.name), mount.system.maxLeaseTtlSeconds());
      const config = await configs.get(view);
      if (config) refuseStrangers(config, role);
      warnOfMaxTtl(role.parameters, mount.system, warn);
      if (role.logsClaims)
        warn(
          'verbose_oidc_logging has been enabled for this role. This is not recommended in production since sensitive information may be present in OIDC responses.',
        );
      roles.put(view, sent.name, role);
    },
  },
  delete: {
    summary: 'Remove a role',
    handler: (_: JwtMount, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
