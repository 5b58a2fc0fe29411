import { badRequest, collection, definePath, field, listPath, returns } from '@coffer/sdk';
import type { Nomad } from './nomad.ts';

const TOKEN_TYPES = ['client', 'management'] as const;

/** What new tokens may do. */
export interface Role {
  readonly tokenType: (typeof TOKEN_TYPES)[number];
  /** Names of Nomad's ACL policies. */
  readonly policies: readonly string[];
  readonly isGlobal: boolean;
}

export const roles = collection<Role>('role/');

export const rolesPath = listPath('role', roles, 'Lists the roles.', 'The roles');

const fields = {
  name: field.name('Name of the role.', { word: true }),
  policies: field.commaStrings('Nomad policies to attach to tokens. Required for client tokens.'),
  global: field.bool('Create tokens that are replicated to all regions. Default: false.'),
  type: field.string('Token type: client, or management for unrestricted tokens.', {
    default: 'client',
    allowedValues: TOKEN_TYPES,
  }),
};

const settingsResponse = returns.settings(fields, ['name']);

export const rolePath = definePath('role/:name', {
  fields,
  limitedBy: ['config/lease'],
  help: { synopsis: 'Manages roles, which define the permissions of tokens.' },
  exists: (_: Nomad, { name }, { view }) => roles.has(view, name),
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Nomad, { name }, { view }) => {
      const role = await roles.get(view, name);
      if (!role) return undefined;
      const policies = role.policies.length === 0 ? null : role.policies;
      return { data: { type: role.tokenType, global: role.isGlobal, policies } };
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (_: Nomad, sent, { view }): Promise<undefined> => {
      const before = await roles.get(view, sent.name);
      const policies = sent.policies?.filter((name) => name.trim() !== '') ?? before?.policies ?? [];
      const tokenType = TOKEN_TYPES.find((type) => type === sent.type);
      if (!tokenType) throw badRequest('type must be "client" or "management"');
      if (tokenType === 'client' && policies.length === 0)
        throw badRequest('policies cannot be empty when using client tokens');
      if (tokenType === 'management' && policies.length > 0)
        throw badRequest('policies should be empty when using management tokens');
      roles.put(view, sent.name, { tokenType, policies, isGlobal: sent.global ?? before?.isGlobal ?? false });
    },
  },
  delete: {
    summary: 'Delete a role; its tokens remain until their leases expire',
    removes: (_: Nomad, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: (_: Nomad, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
