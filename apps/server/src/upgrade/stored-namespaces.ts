import { parseStoredPolicy } from '@coffer/core-policies';
import type { ParsedPolicy } from '@coffer/core-policies';
import { canonicalMountType } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';
import type { ClusterReader } from './cluster-reader.ts';

/** A secrets engine or an auth method. */
export interface StoredMount {
  /** From the root namespace, with a trailing slash, such as `team/auth/cert/`. */
  readonly path: string;
  /** The built-in type's own name, but `kv-v2` for a KV engine of version 2. */
  readonly type: string;
  readonly accessor: string;
}

/** What all checks need to know of a namespace. */
export interface StoredNamespace {
  /** From the root, with a trailing slash; '' for the root. */
  readonly path: string;
  readonly policies: readonly ParsedPolicy[];
  readonly engines: readonly StoredMount[];
  readonly authMethods: readonly StoredMount[];
}

/** Returns the paths of the mounts of these types. */
export const pathsOf = (mounts: readonly StoredMount[], ...types: readonly string[]): readonly string[] =>
  mounts.filter(({ type }) => types.includes(type)).map(({ path }) => path);

async function readMounts(reader: ClusterReader, namespace: string, table: 'secret' | 'auth'): Promise<StoredMount[]> {
  const route = table === 'auth' ? 'sys/auth' : 'sys/mounts';
  const prefix = table === 'auth' ? `${namespace}auth/` : namespace;
  const mounts = (await reader.read(namespace + route)) ?? {};
  return Object.entries(mounts).map(([path, mount]) => {
    const { type, accessor, options } = mount as { type: string; accessor: string; options?: JsonObject | null };
    const name = canonicalMountType(table, type.replace(/^ns_/, ''));
    const isVersioned = name === 'kv' && String(options?.version) === '2';
    return { path: prefix + path, type: isVersioned ? 'kv-v2' : name, accessor };
  });
}

async function readPolicies(reader: ClusterReader, namespace: string): Promise<ParsedPolicy[]> {
  const folder = `${namespace}sys/policies/acl/`;
  const policies: ParsedPolicy[] = [];
  for (const name of await reader.list(folder)) {
    const stored = name === 'root' ? undefined : await reader.read(folder + name);
    if (stored) policies.push(parseStoredPolicy(name, String(stored.policy)));
  }
  return policies;
}

/** Reads a namespace and all below it, and returns ancestors before their descendants. */
export async function readNamespaces(reader: ClusterReader, path = reader.top): Promise<readonly StoredNamespace[]> {
  const namespaces: StoredNamespace[] = [
    {
      path,
      engines: await readMounts(reader, path, 'secret'),
      authMethods: await readMounts(reader, path, 'auth'),
      policies: await readPolicies(reader, path),
    },
  ];
  for (const child of await reader.list(`${path}sys/namespaces/`))
    namespaces.push(...(await readNamespaces(reader, path + child)));
  return namespaces;
}
