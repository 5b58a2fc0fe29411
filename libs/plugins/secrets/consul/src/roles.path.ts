import { badRequest, definePath, field, keptSettings, listPath, returns, schema, sharingFields } from '@coffer/sdk';
import type { Consul } from './consul.ts';
import { NO_LEGACY_TOKENS, TOKEN_TYPES, roles } from './role.ts';
import type { Role } from './role.ts';

export const rolesPath = listPath('roles', roles, 'Lists the roles.', 'The roles');

const described = (role: Role) => ({
  lease: role.ttlSeconds,
  ttl: role.ttlSeconds,
  max_ttl: role.maxTtlSeconds,
  token_type: role.tokenType,
  local: role.isLocal,
  consul_namespace: role.consulNamespace,
  partition: role.partition,
  ...(role.legacyPolicy ? { policy: role.legacyPolicy } : {}),
  ...(role.policies.length > 0 ? { consul_policies: role.policies } : {}),
  ...(role.consulRoles.length > 0 ? { consul_roles: role.consulRoles } : {}),
  ...(role.serviceIdentities === '' ? {} : { service_identities: role.serviceIdentities.split(';') }),
  ...(role.nodeIdentities.length > 0 ? { node_identities: role.nodeIdentities } : {}),
  ...(role.isSharedPerEntity ? { share_per_entity: true } : {}),
});

const fields = {
  name: field.name('Name of the role.', { word: true }),
  consul_policies: field.commaStrings('Consul policies to attach to tokens.', { default: [], aliases: ['policies'] }),
  consul_roles: field.commaStrings('Consul roles to attach to tokens.', { default: [] }),
  // Commas stand within them.
  service_identities: field.strings('Service identities to attach, such as web:dc1,dc2.', { default: [] }),
  node_identities: field.commaStrings('Node identities to attach, such as web-1:dc1.', { default: [] }),
  policy: field.string('Legacy ACL rules, which Consul no longer supports: use consul_policies.', {
    deprecated: true,
  }),
  token_type: field.string('Token type: client, or management for unrestricted tokens.', {
    default: 'client',
    allowedValues: TOKEN_TYPES,
  }),
  local: field.bool('Create tokens that are local to the datacenter.', { default: false }),
  consul_namespace: field.string('Namespace of the tokens; Consul Enterprise only.', { default: '' }),
  partition: field.string('Partition of the tokens; Consul Enterprise only.', { default: '' }),
  ttl: field.duration("Default lease TTL. Default: the mount's default TTL.", {
    defaultsToMount: true,
    aliases: ['lease'],
  }),
  max_ttl: field.duration("Maximum lease TTL. Default: the mount's maximum TTL.", { defaultsToMount: true }),
  ...sharingFields,
};

const KEPT = ['ttl', 'max_ttl', 'local', 'consul_namespace', 'partition'] as const;

const settingsResponse = returns.settings(fields, ['name'], {
  lease: schema.int('The same as `ttl`.'),
});

export const rolePath = definePath('roles/:name', {
  fields,
  help: { synopsis: 'Manages roles, which define the permissions of tokens.' },
  read: {
    summary: 'A role',
    response: settingsResponse,
    handler: async (_: Consul, { name }, { view }) => {
      const role = await roles.get(view, name);
      return role && { data: described(role) };
    },
  },
  update: {
    summary: 'Create or replace a role; omitted limits keep their values',
    response: returns.empty,
    handler: async (_: Consul, given, { view, warn, request }): Promise<undefined> => {
      const kept = await keptSettings(request, KEPT, async () => {
        const before = await roles.get(view, given.name);
        return before && described(before);
      });
      // `ttl` may have been sent under its alias.
      const sent = { ...given, ...kept, ttl: given.ttl ?? kept.ttl };
      const tokenType = TOKEN_TYPES.find((type) => type === sent.token_type);
      if (!tokenType) throw badRequest('token_type must be "client" or "management"', 'token_type');
      if (sent.policy) warn(NO_LEGACY_TOKENS);
      const role: Role = {
        tokenType,
        policies: sent.consul_policies,
        consulRoles: sent.consul_roles,
        serviceIdentities: sent.service_identities.join(';'),
        nodeIdentities: sent.node_identities,
        ...(sent.policy ? { legacyPolicy: sent.policy } : {}),
        isLocal: sent.local,
        consulNamespace: sent.consul_namespace,
        partition: sent.partition,
        ttlSeconds: sent.ttl ?? 0,
        maxTtlSeconds: sent.max_ttl ?? 0,
        isSharedPerEntity: sent.share_per_entity ?? (await roles.get(view, sent.name))?.isSharedPerEntity ?? false,
      };
      const { policies, consulRoles, serviceIdentities, nodeIdentities } = role;
      const rights = [...policies, ...consulRoles, ...nodeIdentities, ...(serviceIdentities === '' ? [] : ['service'])];
      if (tokenType === 'client' && rights.length === 0 && !sent.policy)
        throw badRequest(
          'Use either a policy document, a list of policies or roles, or a set of service or node identities, depending on your Consul version: consul_policies, consul_roles, service_identities, node_identities',
        );
      roles.put(view, sent.name, role);
    },
  },
  delete: {
    summary: 'Delete a role; its tokens remain until their leases expire',
    removes: (_: Consul, { name }) => ({ leases: [`creds/${name}/`] }),
    response: returns.empty,
    handler: (_: Consul, { name }, { view }): undefined => {
      roles.delete(view, name);
    },
  },
});
