import { defineCorePath } from '@coffer/core-define-part';
import { canonicalMountType, withEndSlash } from '@coffer/kernel';
import { RequestError, field, returns, wantsDetails } from '@coffer/sdk';
import type { Infer, PathDeclaration } from '@coffer/sdk';
import { coreContext, hasCapability, isVisible, resultantAclOf } from '@coffer/core-authorizer';
import { isNowhere, prefixOf } from '@coffer/core-router';
import type { CoreRequestContext, MountEntry, Mounts, NamespaceTree, Router } from '@coffer/core-api';
import { effectiveTtls, mountData } from '../mounts/mount-data.ts';
import type { SystemTtl } from '../mounts/mount-data.ts';
import { aclResponse, mountResponse, mountsResponse } from './responses.ts';
import type { visibleMountShape } from './responses.ts';

export interface InternalUiDeps {
  readonly mounts: () => Mounts;
  readonly router: () => Router;
  readonly namespaces: () => NamespaceTree;
  readonly version: string;
  readonly systemTtl: SystemTtl;
}

/** Clients ask here before what they were called for: one use of a token must do for both. */
const forAnybody = { unauthenticated: true, optionalToken: true, keepsUseCount: true } as const;

const resultantAclPath = defineCorePath('internal/ui/resultant-acl', {
  fields: {},
  help: { synopsis: "Returns the caller's effective ACL, merged from all its policies." },
  rootNamespaceOnly: false,
  harmless: 'reads',
  read: {
    summary: 'Read the resultant ACL',
    response: aclResponse,
    handler: (_: unknown, _fields, context) => {
      const { principal } = coreContext(context);
      if (!principal) throw new RequestError('permission-denied');
      const { root, exactPaths, globPaths } = resultantAclOf(principal);
      const rules = root ? {} : { exact_paths: exactPaths, glob_paths: globPaths };
      return { data: { ...rules, root, chroot_namespace: context.request.connection.chrootNamespace ?? '' } };
    },
  },
});

const namespacesPath = (deps: InternalUiDeps): PathDeclaration<unknown> =>
  defineCorePath('internal/ui/namespaces', {
    fields: {},
    help: { synopsis: 'Lists the child namespaces that the caller may see.' },
    rootNamespaceOnly: false,
    harmless: 'reads',
    ...forAnybody,
    read: {
      summary: 'List visible namespaces',
      response: returns.keys,
      handler: async (_: unknown, _fields, context) => {
        const { principal, request } = coreContext(context);
        if (!principal) throw new RequestError('missing-token');
        const { namespace } = request;
        const names = await deps.namespaces().childNames(namespace);
        const isShown = (name: string): boolean => isVisible(principal, namespace, `${name}/`);
        // The empty path is the namespace itself.
        return { data: { keys: ['', ...names.filter(isShown).map((name) => `${name}/`)] } };
      },
    },
  });

/** `sys/internal/ui/…`: what the caller may see; the CLI asks here before every KV access. */
export function internalUiPaths(deps: InternalUiDeps): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('internal/ui/mounts', {
      fields: {},
      help: { synopsis: 'The mounts that the caller may see.' },
      rootNamespaceOnly: false,
      harmless: 'reads',
      ...forAnybody,
      read: {
        summary: 'List visible mounts',
        response: mountsResponse,
        handler: (_: unknown, _fields, context) => {
          const core = coreContext(context);
          return { data: { secret: visible(deps, core, 'secret'), auth: visible(deps, core, 'auth') } };
        },
      },
    }),
    defineCorePath('internal/ui/mounts/:path+', {
      fields: { path: field.name('A path in the mount.') },
      help: { synopsis: 'Returns the mount that contains a path, if the caller has access to it.' },
      rootNamespaceOnly: false,
      harmless: 'reads',
      ...forAnybody,
      read: {
        summary: 'Read the mount of a path',
        response: mountResponse,
        handler: async (_: unknown, { path }, context) => {
          const { principal, leadToReason } = coreContext(context);
          const refusal = `preflight capability check returned 403, please ensure client's policies grant access to path "${withEndSlash(path)}"`;
          if (!principal) throw new RequestError('permission-denied');
          // Clients ask with the whole path that they are given, and that may begin with namespaces.
          const asking = context.request.namespace;
          const { namespace, path: inner } = await deps.namespaces().resolve(asking.path, path);
          if (!isNowhere(namespace)) await deps.mounts().awaken(namespace);
          const mount = deps.router().mount(namespace, inner);
          const below = namespace.path.slice(asking.path.length);
          if (!mount || !isVisible(principal, namespace, mount.prefix)) {
            leadToReason?.();
            // A caller with a rule for the path would see any mount that contains it, so this reveals no hidden one.
            const mayKnow =
              isVisible(principal, namespace, withEndSlash(inner)) ||
              hasCapability(principal, {
                namespace,
                path: inner.startsWith('auth/') ? 'sys/auth' : 'sys/mounts',
                operation: 'read',
              });
            const detail = { type: 'not-mounted', namespace: below, path: inner };
            throw new RequestError('permission-denied', refusal, !mount && mayKnow ? { detail } : {});
          }
          return {
            data: {
              ...dataOf(mount.entry, deps),
              path: below + (below === '' ? mount.entry.path : mount.prefix),
              ...(principal.token.numUses !== 0 && wantsDetails(context.request) && { token_has_use_limit: true }),
            },
          };
        },
      },
    }),
    resultantAclPath,
    namespacesPath(deps),
  ];
}

/** The mounts of a table that the caller may go to, and those that anybody may know of. */
function visible(
  deps: InternalUiDeps,
  { request: { namespace }, principal }: CoreRequestContext,
  table: 'secret' | 'auth',
) {
  const shown: Record<string, Infer<typeof visibleMountShape>> = {};
  for (const entry of deps.mounts().list(table, namespace)) {
    const isOpen = entry.tuning.listingVisibility === 'unauth';
    const prefix = prefixOf(entry);
    if (!isOpen && !isVisible(principal, namespace, prefix)) continue;
    shown[entry.path] = { ...(principal ? dataOf(entry, deps) : openData(entry)), ...aliasData(entry) };
  }
  return shown;
}

/** Of a mount whose type is an alias: the web UI chooses its screens by the type that serves it. */
function aliasData({ table, type, external }: MountEntry): Record<string, string> {
  const canonical = canonicalMountType(table, type);
  return external || canonical === type ? {} : { canonical_type: canonical };
}

function dataOf(entry: MountEntry, { mounts, version, systemTtl }: InternalUiDeps) {
  const data = mountData(entry, mounts().traitsOf(entry).isBuiltIn, version);
  return { ...data, config: { ...data.config, ...effectiveTtls(entry, systemTtl) } };
}

function openData(entry: MountEntry) {
  return { type: entry.type, description: entry.description, options: entry.options };
}
