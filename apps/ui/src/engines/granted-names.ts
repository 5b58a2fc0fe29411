import { namedBelow, useRules } from '../secrets/granted.ts';
import type { Rules } from '../secrets/granted.ts';

/** The objects of one kind that a token's policies mention. */
export interface GrantedNames {
  readonly names: readonly string[];
  /** A wildcard may grant further ones. */
  readonly mayHaveOthers: boolean;
}

/** By the folder that lists a kind of object: the other paths of its mount that take the name of one. */
const USES: ReadonlyMap<string, readonly string[]> = new Map([
  ['roles', ['creds', 'issue', 'sign', 'create']],
  ['static-roles', ['static-creds', 'rotate-role']],
  ['config', ['reset', 'rotate-root']],
  ['keys', ['encrypt', 'decrypt', 'rewrap', 'sign', 'verify', 'hmac', 'code']],
]);

export const isPattern = (name: string): boolean => name.endsWith('*');

/** The names and patterns that the rules have directly below some folders. @param folders full paths with a slash */
export function namesInRules(rules: Rules, folders: readonly string[]): readonly string[] {
  const found = folders
    .flatMap((folder) => namedBelow(rules, folder))
    .map(({ name }) => name.replace(/\/$/, '').replace(/^\+$/, '*'));
  return [...new Set(found)].sort();
}

/**
 * @param folder the full path that lists the objects, such as `team/database/roles/`
 * @param uses the other paths of the mount that count; by default all that take such a name
 */
export function grantedNames(rules: Rules, folder: string, uses?: readonly string[]): GrantedNames {
  const mount = folder.split('/').slice(0, -2);
  const kind = folder.split('/').at(-2) ?? '';
  const folders = [kind, ...(uses ?? USES.get(kind) ?? [])].map((use) => [...mount, use, ''].join('/'));
  const found = namesInRules(rules, folders);
  return {
    names: found.filter((name) => !isPattern(name)),
    mayHaveOthers: found.some(isPattern) || rules.root === true,
  };
}

/** As `grantedNames`, in the current namespace. If the rules cannot be read, any name may be granted. */
export function useGrantedNames(
  folder: string,
  uses?: readonly string[],
): GrantedNames & { readonly isPending: boolean } {
  const { rules, prefix, isPending } = useRules();
  return { ...(rules ? grantedNames(rules, prefix + folder, uses) : { names: [], mayHaveOthers: true }), isPending };
}
