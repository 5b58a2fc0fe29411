import { badRequest, definePath, field, policyNames } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { roleTagText } from './role-tag.ts';
import { roles } from './role.ts';

export const roleTagPath = definePath('role/:role/tag', {
  fields: {
    role: field.lowerCaseString('Name of the role.', { default: '', word: true }),
    instance_id: field.string('Restricts the tag to this instance ID. If omitted, any instance may use it.', {
      protection: 'limit',
      default: '',
    }),
    policies: field.commaStrings(
      "Token policies: a subset of those of the role. All of them if omitted, only 'default' if empty.",
      {
        spelling: 'policy-name',
      },
    ),
    max_ttl: field.duration('Maximum TTL of issued tokens.', { default: 0 }),
    allow_instance_migration: field.bool('Recorded in the tag. Only the setting of the role takes effect.', {
      default: false,
    }),
    disallow_reauthentication: field.bool('Whether the instance may log in only once.', { default: false }),
  },
  work: 'credential-signing',
  help: { synopsis: 'Creates a role tag, which restricts an instance further than its role does.' },
  effect: 'ordinary',
  update: {
    summary: 'Create a role tag',
    handler: async ({ mount }: AwsMount, sent, { view, warn }): Promise<Response> => {
      const role = await roles.get(view, sent.role);
      if (!role) throw badRequest(`entry not found for role ${sent.role}`);
      if (role.roleTag === '') throw badRequest('tag creation is not enabled for this role');
      const { allow_instance_migration: allowsMigration, disallow_reauthentication: isOnce } = sent;
      if (isOnce && allowsMigration)
        throw badRequest('cannot set both disallow_reauthentication and allow_instance_migration');
      const policies = sent.policies && policyNames(sent.policies);
      const own = policyNames(role.parameters.policies);
      if (policies?.some((name) => !own.includes(name)))
        warn(
          'Policies on the tag are not a subset of the policies set on the role. Login will not be allowed with this tag unless the role policies are updated.',
        );
      if (allowsMigration && !role.allowsMigration)
        warn(
          'Role does not allow instance migration. Login will not be allowed with this tag unless the role value is updated.',
        );
      const limitSeconds = Math.min(mount.system.maxLeaseTtlSeconds(), role.parameters.maxTtlSeconds || Infinity);
      if (sent.max_ttl > limitSeconds)
        warn(`max_ttl exceeds the limit of the role or mount: tokens are capped at ${String(limitSeconds)} seconds`);
      const tag = {
        role: sent.role,
        policies,
        maxTtlSeconds: sent.max_ttl,
        instanceId: sent.instance_id.toLowerCase(),
        isOnce,
        allowsMigration,
      };
      return { data: { tag_key: role.roleTag, tag_value: roleTagText(mount, role, tag) } };
    },
  },
});
