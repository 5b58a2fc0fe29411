import { badRequest, definePath, listResponse, pageFields, pageOf, returns, schema } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { idsOf } from './bound-principals.ts';
import { describeRole, roleFields, roleOf } from './role-fields.ts';
import { roles } from './role.ts';

/** Clients list by either name. */
const listAt = (pattern: 'role' | 'roles') =>
  definePath(pattern, {
    fields: pageFields,
    help: { synopsis: 'Lists the roles.' },
    list: {
      summary: 'List the roles',
      response: returns.keys,
      handler: async (_: AwsMount, page, { view }) => listResponse(await roles.list(view, '', pageOf(page))),
    },
  });

const settingsResponse = returns.settings(roleFields, ['role'], {
  bound_iam_principal_id: schema.strings('Unique IDs of the bound principals.').nullable().optional(),
  role_id: schema.string('ID of the role.'),
});

const rolePath = definePath('role/:role', {
  fields: roleFields,
  help: {
    synopsis: 'Creates, reads, updates and deletes a role.',
    description: 'A role defines which IAM principals or EC2 instances may log in, and the properties of their tokens.',
  },
  exists: (_: AwsMount, { role }, { view }) => roles.has(view, role),
  read: {
    summary: 'Read a role',
    response: settingsResponse,
    handler: async (_: AwsMount, { role: name }, { view }) => {
      const role = await roles.get(view, name);
      return (
        role && {
          data: { ...describeRole(role), bound_ec2_instance_id: role.instance.instanceIds ?? null },
        }
      );
    },
  },
  update: {
    summary: 'Create or update a role',
    response: returns.empty,
    handler: async (aws: AwsMount, sent, { view, request }) => {
      const { random, system } = aws.mount;
      const role = roleOf(sent, await roles.get(view, sent.role), () => random.uuid());
      const maxSeconds = system.maxLeaseTtlSeconds();
      const { maxTtlSeconds, periodSeconds } = role.parameters;
      if (periodSeconds > maxSeconds)
        throw badRequest(
          `period of "${String(periodSeconds)}s" is greater than the backend's maximum lease TTL of "${String(maxSeconds)}s"`,
        );
      roles.put(view, sent.role, { ...role, principalIds: await idsOf(aws, view, role, request) });
      if (maxTtlSeconds <= maxSeconds) return undefined;
      return {
        warnings: [
          `Given max ttl of ${String(maxTtlSeconds)} seconds greater than current mount/system default of ${String(maxSeconds)} seconds; max ttl will be capped at login time`,
        ],
      };
    },
  },
  delete: {
    summary: 'Delete a role',
    response: returns.empty,
    handler: (_: AwsMount, { role }, { view }): undefined => {
      roles.delete(view, role);
    },
  },
});

export const rolePaths = [listAt('role'), listAt('roles'), rolePath];
