import { badRequest, definePath, field, listPath } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { stsRoles } from './client-config.ts';
import { principalOf } from './principal.ts';

export const stsRolesPath = listPath(
  'config/sts',
  stsRoles,
  'Lists the accounts of AWS for which the mount has a role.',
  'The ids of the accounts',
);

export const stsRolePath = definePath('config/sts/:account_id', {
  fields: {
    account_id: field.name('Id of an account of AWS.', { word: true }),
    sts_role: field.string('ARN of the role that the mount assumes to look at instances, users and roles there.'),
    external_id: field.string('What the role wants to hear from whoever assumes it.'),
  },
  help: { synopsis: 'Says by which role the mount looks at what is in another account.' },
  exists: (_: AwsMount, { account_id: id }, { view }) => stsRoles.has(view, id),
  read: {
    summary: 'The role for an account',
    handler: async (_: AwsMount, { account_id: id }, { view }): Promise<Response | undefined> => {
      const found = await stsRoles.get(view, id);
      return found && { data: { sts_role: found.roleArn, external_id: found.externalId } };
    },
  },
  update: {
    summary: 'Set the role for an account',
    handler: async (
      _: AwsMount,
      { account_id: id, sts_role: roleArn, external_id: sentId },
      { view },
    ): Promise<undefined> => {
      if (!roleArn) throw badRequest('missing sts role');
      if (principalOf(roleArn).kind !== 'role') throw badRequest('sts_role: expected the ARN of a role');
      const externalId = sentId ?? (await stsRoles.get(view, id))?.externalId ?? '';
      stsRoles.put(view, id, { roleArn, externalId });
    },
  },
  delete: {
    summary: 'Forget the role for an account',
    handler: (_: AwsMount, { account_id: id }, { view }): undefined => {
      stsRoles.delete(view, id);
    },
  },
});
