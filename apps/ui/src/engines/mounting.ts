import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../api/ask.ts';
import type { Requests } from '../api/requests.ts';
import { bodyOf, resourcesOf } from './api-document.ts';
import type { ApiDocument, FormField } from './api-document.ts';

/** Secrets engines and logins, as the API names them. */
export type MountKind = 'secret' | 'auth';

/** The folder of the API in which mounts of a kind are made and ended. */
export const MOUNTING: Readonly<Record<MountKind, string>> = { secret: 'sys/mounts/', auth: 'sys/auth/' };

/** Where a mount is made and ended. @param path `database/`, or `auth/userpass/` */
export const mountingPath = (path: string): string =>
  (path.startsWith('auth/') ? 'sys/' : MOUNTING.secret) + path.replace(/\/$/, '');

/** What the server always has, and does not end. */
const BUILT_IN: ReadonlySet<string> = new Set(['system', 'identity', 'cubbyhole', 'token']);

export const isBuiltIn = (type: string): boolean => BUILT_IN.has(type.replace(/^ns_/, ''));

/** The types that the server can mount. @param isOn false: nobody chooses one */
export const useMountable = (kind: MountKind, isOn: boolean): UseQueryResult<readonly string[]> =>
  useQuery({
    queryKey: ['mountable', kind],
    enabled: isOn,
    queryFn: async ({ signal }) => {
      const catalog = await askData('GET sys/plugins/catalog', {}, { signal });
      // The catalog lists the LDAP engine under its former name, too.
      return catalog[kind].filter((type) => !isBuiltIn(type) && type !== 'openldap').sort();
    },
    staleTime: 300_000,
    retry: false,
  });

/** What people set when they begin; all else is tuned later. */
const SET_FIRST: Readonly<Record<MountKind, readonly string[]>> = {
  secret: ['description', 'default_lease_ttl', 'max_lease_ttl'],
  auth: ['description', 'default_lease_ttl', 'max_lease_ttl'],
};

/** Engines of type `kv` keep versions only if they are told to. */
const VERSION: FormField = {
  name: 'version',
  schema: {
    type: 'string',
    enum: ['1', '2'],
    default: '2',
    description: 'Version 2 keeps earlier versions of each secret.',
  },
  isRequired: false,
};

/** The settings of a new mount, by what the server declares for its tuning. */
export function firstSettings(document: ApiDocument, kind: MountKind, type: string): readonly FormField[] {
  const folder = MOUNTING[kind].slice('sys/'.length);
  const tuning = resourcesOf(document, 'sys/').find(({ template }) => template === `${folder}{path}/tune`);
  const declared = SET_FIRST[kind].flatMap((name) => tuning?.fields.filter((field) => field.name === name) ?? []);
  return kind === 'secret' && type === 'kv' ? [VERSION, ...declared] : declared;
}

export interface NewMount {
  readonly kind: MountKind;
  readonly type: string;
  /** Within its kind: `userpass`, not `auth/userpass`. */
  readonly path: string;
  readonly fields: readonly FormField[];
  readonly typed: ReadonlyMap<string, string>;
  /** The sign-in page offers it. */
  readonly isListed?: boolean;
}

/** The fields that make a mount. */
export function mountBody({
  kind,
  type,
  fields,
  typed,
  isListed,
}: Omit<NewMount, 'path'>): Omit<Requests['POST sys/mounts/{path}'], 'path'> {
  const { description, version = '2', ...config } = bodyOf(fields, typed);
  return {
    type,
    ...(description === undefined ? {} : { description: String(description) }),
    ...(kind === 'secret' && type === 'kv' ? { options: { version: String(version) } } : {}),
    config: isListed ? { ...config, listing_visibility: 'unauth' } : config,
  };
}

/** @throws ApiError */
export async function enableMount({ path, ...mount }: NewMount): Promise<void> {
  await ask(mount.kind === 'auth' ? 'POST sys/auth/{path}' : 'POST sys/mounts/{path}', { path, ...mountBody(mount) });
}

/** @param path `database/`, or `auth/userpass/` @throws ApiError */
export async function disableMount(path: string): Promise<void> {
  await (path.startsWith('auth/')
    ? ask('DELETE sys/auth/{path}', { path: path.slice('auth/'.length) })
    : ask('DELETE sys/mounts/{path}', { path }));
}
