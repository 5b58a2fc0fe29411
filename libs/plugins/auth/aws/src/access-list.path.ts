import { definePath, field, listResponse, pageFields, pageOf, returns, samePaths } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { accessList } from './access-list.ts';
import type { AwsMount } from './aws-mount.ts';

/** A path under its present name and under the one that it had before Vault 1.7. */
const listAt = (pattern: string) =>
  definePath(pattern, {
    fields: pageFields,
    help: { synopsis: 'Lists the instances that have logged in.' },
    otherPaths: samePaths('identity-accesslist/', 'identity-whitelist/'),
    list: {
      summary: 'List the instance IDs',
      response: returns.keys,
      handler: async (_: AwsMount, page, { view }) => listResponse(await accessList.list(view, '', pageOf(page))),
    },
  });

const instanceAt = (pattern: string) =>
  definePath(pattern, {
    fields: { instance_id: field.name('EC2 instance ID.', { word: true }) },
    help: {
      synopsis:
        'Reads or deletes the access list entry of an instance. After a delete, it can log in with a new nonce.',
    },
    otherPaths: samePaths('identity-accesslist/:instance_id', 'identity-whitelist/:instance_id'),
    read: {
      summary: 'Read the access list entry of an instance',
      handler: async (_: AwsMount, { instance_id: id }, { view }): Promise<Response | undefined> => {
        const found = await accessList.get(view, id);
        if (!found) return undefined;
        return {
          data: {
            role: found.role,
            client_nonce: found.nonce,
            disallow_reauthentication: found.isOnce,
            pending_time: found.pendingTime,
            creation_time: new Date(found.createdMs).toISOString(),
            last_updated_time: new Date(found.updatedMs).toISOString(),
            expiration_time: new Date(found.expiresMs).toISOString(),
          },
        };
      },
    },
    delete: {
      summary: 'Delete the access list entry of an instance',
      response: returns.empty,
      handler: (_: AwsMount, { instance_id: id }, { view }): undefined => {
        accessList.delete(view, id);
      },
    },
  });

export const accessListPaths = [
  listAt('identity-accesslist'),
  listAt('identity-whitelist'),
  instanceAt('identity-accesslist/:instance_id'),
  instanceAt('identity-whitelist/:instance_id'),
];
