import { defineCorePath } from '@coffer/core-define-part';
import { field, returns } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import type { LockoutService } from './lockout-service.ts';

/** `sys/locked-users`. */
export const lockedUserPaths: readonly PathDeclaration<LockoutService>[] = [
  defineCorePath('locked-users', {
    fields: { mount_accessor: field.string('List only users of the auth mount with this accessor.') },
    help: { synopsis: 'Lists the users that are locked out.' },
    rootNamespaceOnly: false,
    read: {
      summary: 'List locked users',
      runs: 'active',
      handler: async (lockout: LockoutService, { mount_accessor: accessor }, { request }): Promise<Response> => {
        const { namespace } = request;
        const locked = await lockout.locked(namespace, accessor);
        const accessors = accessor === undefined ? [...locked.keys()].sort() : [accessor];
        const mounts = accessors.map((mount) => {
          const users = locked.get(mount) ?? [];
          return { mount_accessor: mount, counts: users.length, alias_identifiers: users.length > 0 ? users : null };
        });
        const total = mounts.reduce((sum, { counts }) => sum + counts, 0);
        if (mounts.length === 0) return { data: { by_namespace: [], total } };
        return {
          data: {
            by_namespace: [
              { namespace_id: namespace.id, namespace_path: namespace.path, counts: total, mount_accessors: mounts },
            ],
            total,
          },
        };
      },
    },
  }),
  defineCorePath('locked-users/:mount_accessor/unlock/:alias_identifier+', {
    fields: {
      mount_accessor: field.name('Accessor of the auth mount.'),
      alias_identifier: field.name('Alias name of the user, as shown in the list of locked users.', {
        spelling: 'folded',
      }),
    },
    help: { synopsis: 'Lets a locked user log in again.' },
    effect: 'ordinary',
    rootNamespaceOnly: false,
    update: {
      summary: 'Unlock a user',
      response: returns.empty,
      handler: async (
        lockout: LockoutService,
        { mount_accessor: accessor, alias_identifier: user },
        { request: { namespace } },
      ): Promise<undefined> => {
        // A long name is listed shortened: by the whole one a rule for the listed one would be passed.
        if (await lockout.hasLock(namespace, accessor, user)) await lockout.unlock(namespace, accessor, user);
      },
    },
  }),
];
