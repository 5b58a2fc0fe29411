import { badRequest, definePath, field, keptSettings, listPath, returns, schema, sharingFields } from '@coffer/sdk';
import { vhostTopicsIn, vhostsIn } from './permissions.ts';
import type { Rabbitmq } from './rabbitmq.ts';
import { roles } from './role.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The roles');

const fields = {
  name: field.name('Name of the role.', { word: true }),
  tags: field.string('Comma-separated user tags, such as management or monitoring.', {
    default: '',
    commaSeparated: true,
  }),
  vhosts: field.string(
    'Virtual host permissions as JSON: {"VHOST": {"configure": ".*", "write": ".*", "read": ".*"}}.',
    {
      default: '',
    },
  ),
  vhost_topics: field.string('Topic permissions as JSON: {"VHOST": {"EXCHANGE": {"write": ".*", "read": ".*"}}}.', {
    default: '',
  }),
  ...sharingFields,
};

const settingsResponse = returns.settings(fields, ['name'], {
  vhosts: schema.map('Permissions by virtual host.').nullable(),
  vhost_topics: schema.map('Topic permissions by virtual host and exchange.').nullable(),
});

export const rolePath = definePath('roles/:name', {
  fields,
  limitedBy: ['config/lease'],
  help: { synopsis: 'Manages roles, which define the permissions of users.' },
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Rabbitmq, { name }, { view }) => {
      const role = await roles.get(view, name);
      if (!role) return undefined;
      const { tags, vhosts, vhostTopics, isSharedPerEntity } = role;
      const sharing = isSharedPerEntity ? { share_per_entity: true } : {};
      return {
        data: { tags, vhosts, vhost_topics: vhostTopics ?? null, ...sharing },
      };
    },
  },
  update: {
    summary: 'Create or replace a role; omitted vhost_topics are kept',
    response: returns.empty,
    handler: async (_: Rabbitmq, sent, { view, warn, request }): Promise<undefined> => {
      const { name, tags, vhosts, vhost_topics: vhostTopics } = sent;
      if (tags === '' && vhosts === '') throw badRequest('both tags and vhosts not specified');
      // A user without topic permissions may use every topic.
      const kept = await keptSettings(request, ['vhost_topics'], async () => ({
        vhost_topics: (await roles.get(view, name))?.vhostTopics,
      }));
      roles.put(view, name, {
        tags,
        vhosts: vhostsIn(vhosts, warn),
        vhostTopics: vhostTopics === '' ? kept.vhost_topics : vhostTopicsIn(vhostTopics, warn),
        isSharedPerEntity: sent.share_per_entity ?? (await roles.get(view, name))?.isSharedPerEntity ?? false,
      });
    },
  },
  delete: {
    summary: 'Delete a role; its users remain until their leases expire',
    removes: (_: Rabbitmq, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: (_: Rabbitmq, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
