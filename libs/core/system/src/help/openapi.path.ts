import { defineCorePath } from '@coffer/core-define-part';
import { ROOT_NAMESPACE, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseWith } from '@coffer/sdk';
import { coreContext, isVisible } from '@coffer/core-authorizer';
import type { LiveMount, PluginApi, Router } from '@coffer/core-api';
import { BoundedCache, asFolder, mapSharing } from '@coffer/kernel';
import { tagOf } from './describe-help.ts';
import { openApiJson } from './openapi-json.ts';
import type { OpenApiSource } from './openapi.ts';
import { openApiResponse } from '../responses.ts';

export interface OpenApiDeps {
  readonly router: () => Router;
  readonly version: string;
}

/** Documents take a processor milliseconds and more. So many bytes of them are kept. */
const KEPT_LENGTH_MAX = 16 * 1024 * 1024;

const fields = {
  mount: field.string('Describe only this mount, such as `pki/`, `auth/ldap/` or `sys/`.', {
    inQuery: true,
    usedBy: ['read', 'update'],
  }),
  context: field.string('Accepted for compatibility and ignored.', { usedBy: [] }),
  generic_mount_paths: field.bool('Accepted for compatibility and ignored: the actual mount paths are used.', {
    default: false,
    usedBy: [],
  }),
};
const operation = { summary: 'Read the OpenAPI document', response: openApiResponse };

/** `sys/internal/specs/openapi`: the API of all mounts that the caller may use, made from the paths as declared. */
export function openApiPaths(deps: OpenApiDeps): readonly PathDeclaration<unknown>[] {
  /** By the mounts that they show, and how much of each. */
  const kept = new BoundedCache<string, Buffer>(KEPT_LENGTH_MAX, (json) => json.length);
  /** Concurrent requests for one document share it, even where it is too large for the cache. */
  const building = new Map<string, Promise<Buffer>>();
  /** One type may have several sets of paths, as `kv` has for its versions, and a plugin for each start. */
  const numbers = new WeakMap<object, number>();
  let sets = 0;
  const numberOf = (paths: object): number => {
    const number = numbers.get(paths) ?? ++sets;
    numbers.set(paths, number);
    return number;
  };
  const answer = async (context: RequestContext, only: string | undefined): Promise<ResponseWith> => {
    const { principal } = coreContext(context);
    const { namespace } = context.request;
    const isRoot = namespace.id === ROOT_NAMESPACE.id;
    const visible = deps
      .router()
      .all(namespace)
      .filter(({ prefix }) => !only || prefix === asFolder(only))
      .map((mount) => ({ mount, part: partFor(mount, isVisible(principal, namespace, mount.prefix)) }))
      .filter(({ part }) => part !== 'none');
    const shown = await Promise.all(
      visible.map(async ({ mount, part }) => {
        const plugin = await mount.type.external?.api(mount.engine, context.request);
        return { mount, part, plugin, number: numberOf(plugin ?? mount.type.paths) };
      }),
    );
    const key = JSON.stringify([isRoot, ...shown.map(({ mount, part, number }) => [mount.prefix, number, part])]);
    const build = async (): Promise<Buffer> => {
      const sources = await mapSharing(shown, ({ mount, part, plugin }) => sourceOf(mount, part, isRoot, plugin));
      const json = await openApiJson(deps.version, sources);
      kept.set(key, json);
      return json;
    };
    let body = kept.get(key) ?? building.get(key);
    if (!body) building.set(key, (body = build().finally(() => building.delete(key))));
    return { raw: { status: 200, contentType: 'application/json', body: await body } };
  };
  return [
    defineCorePath('internal/specs/openapi', {
      fields,
      help: { synopsis: 'The API as an OpenAPI 3 document.' },
      unauthenticated: true,
      optionalToken: true,
      keepsUseCount: true,
      neverWrapped: true,
      rootNamespaceOnly: false,
      harmless: 'reads',
      read: {
        ...operation,
        handler: (_: unknown, { mount }, context) => answer(context, mount),
      },
      update: {
        ...operation,
        runs: 'any',
        handler: (_: unknown, { mount }, context) => answer(context, mount),
      },
    }),
  ];
}

/** Of a mount's paths. `open`: those without authentication, of `sys/` and of mounts that are listed for everybody. */
type Part = 'all' | 'open' | 'none';

function partFor({ prefix, entry }: LiveMount, mayUse: boolean): Part {
  if (mayUse) return 'all';
  return prefix === 'sys/' || entry.tuning.listingVisibility === 'unauth' ? 'open' : 'none';
}

function sourceOf(mount: LiveMount, part: Part, isRoot: boolean, plugin: PluginApi | undefined): OpenApiSource {
  const paths = mount.type.paths.filter(
    ({ unauthenticated, rootNamespaceOnly }) => (part === 'all' || unauthenticated) && (isRoot || !rootNamespaceOnly),
  );
  const items = Object.entries(plugin?.paths ?? {}).filter(
    ([, item]) => part === 'all' || item['x-vault-unauthenticated'] === true,
  );
  return {
    prefix: mount.prefix,
    tag: tagOf(mount),
    paths,
    plugin: plugin && { ...plugin, paths: Object.fromEntries(items) },
  };
}
