import { coreContext, hasSudo } from '@coffer/core-api';
import { badRequest, definePath, field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { nameIn } from './namespace-name.ts';
import type { NamespaceService } from './namespace-service.ts';
import type { StoredNamespace } from './records.ts';

const path = field.name('Name of the namespace.', { spelling: 'folder' });
const customMetadata = field.map('Custom metadata, as key=value pairs.');

function describe({
  id,
  uuid,
  path: whole,
  customMetadata: metadata,
  lock,
  ending,
}: StoredNamespace): Readonly<Record<string, unknown>> {
  return {
    custom_metadata: metadata,
    id,
    locked: lock !== undefined,
    path: whole,
    tainted: ending !== undefined,
    uuid,
    ...(ending?.error === undefined ? {} : { deletion_error: ending.error }),
  };
}

function listed(above: NamespaceRef, found: readonly StoredNamespace[]): Response | undefined {
  const names = found.map((each) => each.path.slice(above.path.length));
  return listResponse(names, Object.fromEntries(found.map((each, at) => [names[at], describe(each)])));
}

type Metadata = StoredNamespace['customMetadata'];

/** @throws RequestError `bad-request` */
function strings(sent: Readonly<Record<string, unknown>>): Metadata {
  for (const value of Object.values(sent))
    if (typeof value !== 'string') throw badRequest('custom_metadata values must be strings');
  return sent as Metadata;
}

/** As RFC 7396 says: null takes a value away. */
function patched(before: Metadata, patch: Readonly<Record<string, unknown>>): Metadata {
  const merged = Object.entries({ ...before, ...patch }).filter(([, value]) => value !== null);
  return strings(Object.fromEntries(merged));
}

/** Lists take long where there are many: they are read from the store, not as a part of a transaction. */
const listPath: PathDeclaration<NamespaceService> = definePath('namespaces', {
  fields: pageFields,
  help: { synopsis: 'Lists child namespaces.' },
  list: {
    summary: 'List direct child namespaces',
    handler: async (namespaces: NamespaceService, page, { request: { namespace } }) =>
      listed(namespace, await namespaces.list(namespace, pageOf(page))),
  },
  scan: {
    summary: 'List all descendant namespaces',
    handler: async (namespaces: NamespaceService, _fields, context) => {
      const {
        acl,
        request: { namespace },
      } = coreContext(context);
      // As by LIST, level by level: a namespace is hidden where listing one above it is denied.
      const isHidden = ({ path: whole }: StoredNamespace): boolean => {
        const names = whole.slice(namespace.path.length).split('/').slice(0, -2);
        return names.some((_, at) =>
          acl?.denies(namespace, `${names.slice(0, at + 1).join('/')}/sys/namespaces/`, 'list'),
        );
      };
      const found: StoredNamespace[] = [];
      for await (const each of namespaces.below(namespace)) if (!isHidden(each)) found.push(each);
      return listed(namespace, found);
    },
  },
});

const onePath: PathDeclaration<NamespaceService> = definePath('namespaces/:path+', {
  fields: { path, custom_metadata: customMetadata },
  help: {
    synopsis: 'Creates, reads, updates or deletes a namespace.',
    description: 'Deletion runs in the background and revokes all leases and tokens of the namespace.',
  },
  read: {
    summary: 'Read a namespace',
    handler: async (namespaces: NamespaceService, fields, { request }): Promise<Response | undefined> => {
      const found = await namespaces.get(request.namespace, nameIn(fields.path));
      return found && { data: describe(found) };
    },
  },
  update: {
    summary: 'Create a namespace, or replace its metadata',
    handler: async (namespaces: NamespaceService, fields, { request }): Promise<Response> => {
      const metadata = strings(fields.custom_metadata ?? {});
      return { data: describe(await namespaces.put(request.namespace, nameIn(fields.path), metadata)) };
    },
  },
  patch: {
    summary: 'Patch the metadata of a namespace',
    handler: async (namespaces: NamespaceService, fields, { request }): Promise<Response> => {
      const { custom_metadata: patch } = request.data;
      const after = await namespaces.change(request.namespace, nameIn(fields.path), (before) => ({
        ...before,
        customMetadata: patch === null ? {} : patched(before.customMetadata, fields.custom_metadata ?? {}),
      }));
      if (!after) throw badRequest('namespace not found');
      return { data: describe(after) };
    },
  },
  delete: {
    summary: 'Delete a namespace',
    handler: async (namespaces: NamespaceService, fields, { request, nowMs }): Promise<Response> => {
      const status = await namespaces.end(request.namespace, nameIn(fields.path), nowMs);
      return status ? { data: { status } } : { warnings: ['requested namespace does not exist'] };
    },
  },
});

const wholePath = ({ request }: RequestContext, below: string | undefined): string => {
  const clean = (below ?? '').replace(/^\//, '');
  return request.namespace.path + (clean === '' || clean.endsWith('/') ? clean : `${clean}/`);
};

/** The administrator of a locked namespace has sudo within, and does not open it. @throws RequestError `bad-request` */
function refuseWithoutKey(context: RequestContext, path: string): void {
  if (!hasSudo(context)) throw badRequest('provided empty key');
  const { token } = coreContext(context);
  if (!token || token.namespace.path === path)
    throw badRequest(
      'unlock_key is required: use the key returned by the lock request, or a token with sudo from a parent ' +
        'namespace',
    );
}

/** `lock` and `unlock`: of this namespace, or of one below. */
function lockPaths(pattern: '' | '/:path+'): readonly PathDeclaration<NamespaceService>[] {
  const fields = pattern === '' ? {} : { path: field.name('Path of a descendant namespace.', { spelling: 'folder' }) };
  const below = (sent: object): string | undefined => (sent as { readonly path?: string }).path;
  return [
    definePath(`namespaces/api-lock/lock${pattern}`, {
      fields,
      help: { synopsis: 'Blocks API access to a namespace and its descendants until it is unlocked.' },
      update: {
        summary: 'Lock a namespace',
        handler: async (namespaces: NamespaceService, sent, context): Promise<Response> => ({
          data: { unlock_key: await namespaces.lock(wholePath(context, below(sent))) },
        }),
      },
    }),
    definePath(`namespaces/api-lock/unlock${pattern}`, {
      fields: {
        ...fields,
        unlock_key: field.string(
          'The key returned by the lock request. Not required with sudo on a token from a parent namespace.',
          { secret: true },
        ),
      },
      help: { synopsis: 'Restores API access to a locked namespace.' },
      update: {
        summary: 'Unlock a namespace',
        handler: async (namespaces: NamespaceService, sent, context): Promise<Response | undefined> => {
          const key = sent.unlock_key;
          const path = wholePath(context, below(sent));
          if (!key) refuseWithoutKey(context, path);
          await namespaces.unlock(path, key ? key : undefined);
          return key ? undefined : { warnings: ['Namespace unlocked using sudo capabilities'] };
        },
      },
    }),
  ];
}

/** `sys/namespaces`. */
export const namespacePaths: readonly PathDeclaration<NamespaceService>[] = [
  listPath,
  onePath,
  ...lockPaths(''),
  ...lockPaths('/:path+'),
];
