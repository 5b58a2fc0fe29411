import { namespace, trimNamespace } from '../../api/namespace.ts';
import type { KeyInfo } from '@coffer/api-types';

export type NamespaceInfo = KeyInfo<'LIST sys/namespaces'>;

/** Where a namespace is. Requests about it go to its parent. */
export interface NamespaceLocation {
  /** From the namespace of this tab, without a trailing slash. */
  readonly relativePath: string;
  readonly name: string;
  /** The parent's relative path, with a trailing slash; '' for the namespace of this tab. */
  readonly parent: string;
}

export function locate(relativePath: string): NamespaceLocation {
  const path = trimNamespace(relativePath);
  const at = path.lastIndexOf('/') + 1;
  return { relativePath: path, parent: path.slice(0, at), name: path.slice(at) };
}

/** The full path of a namespace below that of this tab. */
export const fullPath = (relativePath: string): string => trimNamespace(`${namespace()}/${relativePath}`);

/** The paths on which policies grant the actions on a namespace. */
export const policyPaths = ({
  relativePath,
  parent,
  name,
}: NamespaceLocation): Readonly<Record<'entry' | 'lock' | 'unlock' | 'children' | 'newChild', string>> => ({
  entry: `${parent}sys/namespaces/${name}`,
  lock: `${parent}sys/namespaces/api-lock/lock/${name}`,
  unlock: `${parent}sys/namespaces/api-lock/unlock/${name}`,
  children: `${relativePath}/sys/namespaces/`,
  newChild: `${relativePath}/sys/namespaces/*`,
});
