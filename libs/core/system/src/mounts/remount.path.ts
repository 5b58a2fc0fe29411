import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, RequestContext } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { withEndSlash, withoutEndSlashes } from '@coffer/kernel';
import { isNowhere, prefixOf } from '@coffer/core-router';
import type { MoveEnd, Mounts, NamespaceTree } from '@coffer/core-api';
import { mountRemoval } from './mount-removal.ts';
import { remountResponse, remountStatusResponse } from './responses.ts';

export interface RemountDeps {
  readonly mounts: () => Mounts;
  readonly namespaces: () => NamespaceTree;
}

/**
 * A path may begin with namespaces below the one that is asked.
 *
 * @throws RequestError for one that is not there, ends or is locked
 */
async function endOf(namespaces: NamespaceTree, asking: NamespaceRef, text: string): Promise<MoveEnd> {
  const { namespace, path: plain } = await namespaces.resolve(asking.path, text.replace(/^\/+/, ''));
  if (isNowhere(namespace)) throw badRequest(`no namespace found for "${text}"`);
  await namespaces.refuseClosed({ namespace, path: '' });
  return plain.startsWith('auth/')
    ? { table: 'auth', namespace, path: plain.slice(5) }
    : { table: 'secret', namespace, path: plain };
}

/** `sys/remount`: moves a mount with its data; goes on in the background and is asked for by id. */
export function remountPaths({ mounts, namespaces }: RemountDeps): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('remount', {
      fields: {
        from: field.string('Current path of the mount.', { default: '', spelling: 'folder', asWritten: true }),
        to: field.string('New path of the mount.', { default: '', spelling: 'folder', asWritten: true }),
      },
      help: { synopsis: 'Moves a mount.' },
      sudo: true,
      rootNamespaceOnly: false,
      dependsOn: async (_: unknown, { from }, { request }) => {
        const { table, namespace, path } = await endOf(namespaces(), request.namespace, from);
        await mounts().awaken(namespace);
        return mounts()
          .list(table, namespace)
          .find((entry) => entry.path === withEndSlash(withoutEndSlashes(path)))?.uuid;
      },
      update: {
        summary: 'Move a mount',
        response: remountResponse,
        removes: async (_: unknown, { from, to }, { namespace }) =>
          mountRemoval(mounts(), await endOf(namespaces(), namespace, from), await endOf(namespaces(), namespace, to)),
        handler: async (_: unknown, { from, to }, context: RequestContext) => {
          if (from === '' || to === '') throw badRequest(`both 'from' and 'to' path must be specified as a string`);
          const { namespace } = context.request;
          const place = (path: string): Promise<MoveEnd> => endOf(namespaces(), namespace, path);
          const ends = [await place(from), await place(to)] as const;
          for (const end of ends)
            await coreContext(context).auditIn?.(end.namespace.path + withEndSlash(prefixOf(end)));
          const id = await mounts().move(...ends);
          const warnings = [`Mount move has been queued; check its progress at sys/remount/status/${id}`];
          return { alsoAtTopLevel: true, data: { migration_id: id }, warnings };
        },
      },
    }),
    defineCorePath('remount/status/:migration_id', {
      fields: { migration_id: field.name('Migration ID returned by sys/remount.') },
      help: { synopsis: 'Returns the status of a remount.' },
      rootNamespaceOnly: false,
      read: {
        summary: 'Read the remount status',
        runs: 'active',
        // The move revokes tokens and leases in the background, and this response acknowledges that.
        effect: 'withdrawal',
        response: remountStatusResponse,
        handler: async (_: unknown, { migration_id: id }, { request }) => {
          const move = await mounts().moveStatus(id);
          const isOfNamespace = (path: string): boolean => path.startsWith(request.namespace.path);
          if (!move || ![move.sourceMount, move.targetMount].every(isOfNamespace)) return undefined;
          return {
            data: {
              migration_id: id,
              migration_info: { source_mount: move.sourceMount, target_mount: move.targetMount, status: move.status },
            },
          };
        },
      },
    }),
  ];
}
