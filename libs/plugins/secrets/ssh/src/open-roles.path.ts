import { badRequest, definePath, field, returns, singleton } from '@coffer/sdk';
import { roles } from './role.ts';
import type { Ssh } from './ssh.ts';

/** Roles whose one-time passwords are good for any address. */
export const openRoles = singleton<{ readonly roles: readonly string[] }>('config/zeroaddress');

export const openRolesPath = definePath('config/zeroaddress', {
  fields: { roles: field.commaStrings('Names of roles.', { default: [] }) },
  help: {
    synopsis: 'Configures the OTP roles that are valid for any IP address.',
    description: 'The CIDR lists of these roles are ignored. Grant access to them sparingly.',
  },
  read: {
    summary: 'The zero-address roles',
    handler: async (_: Ssh, _fields, { view }) => {
      const open = await openRoles.get(view);
      return open && { data: { roles: open.roles } };
    },
  },
  update: {
    summary: 'Set the zero-address roles',
    response: returns.empty,
    handler: async (_: Ssh, { roles: names }, { view }): Promise<undefined> => {
      if (names.length === 0) throw badRequest('Missing roles');
      for (const name of names) if (!(await roles.has(view, name))) throw badRequest(`Role "${name}" does not exist`);
      openRoles.put(view, { roles: names });
    },
  },
  delete: {
    summary: 'Clear the zero-address roles',
    response: returns.empty,
    handler: (_: Ssh, _fields, { view }): undefined => {
      openRoles.delete(view);
    },
  },
});
