import { useRules } from '../secrets/granted.ts';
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

/** The name that a rule has directly below a folder: '*' for a wildcard, undefined if it does not reach there. */
function nameIn(rule: string, folder: readonly string[]): string | undefined {
  const parts = rule.split('/');
  for (const [at, segment] of folder.entries()) {
    const part = parts[at];
    if (part?.endsWith('*')) return segment.startsWith(part.slice(0, -1)) ? '*' : undefined;
    if (part !== '+' && part !== segment) return undefined;
  }
  const name = parts[folder.length];
  return name === '+' || name?.endsWith('*') ? '*' : name || undefined;
}

/**
 * @param folder the full path that lists the objects, such as `team/database/roles/`
 * @param uses the other paths of the mount that count; by default all that take such a name
 */
export function grantedNames(rules: Rules, folder: string, uses?: readonly string[]): GrantedNames {
  const mount = folder.split('/').slice(0, -2);
  const kind = folder.split('/').at(-2) ?? '';
  const allowed = (grants: Rules['exact_paths']): string[] =>
    Object.entries(grants ?? {}).flatMap(([path, { capabilities }]) => (capabilities.includes('deny') ? [] : path));
  // The server reports a plain prefix without its asterisk.
  const globs = allowed(rules.glob_paths).map((path) => (/(^|\/)\+(\/|$)|\*$/.test(path) ? path : `${path}*`));
  const found = new Set(
    [...allowed(rules.exact_paths), ...globs].flatMap((rule) =>
      [kind, ...(uses ?? USES.get(kind) ?? [])].flatMap((use) => nameIn(rule, [...mount, use]) ?? []),
    ),
  );
  const hasWildcard = found.delete('*');
  return { names: [...found].sort(), mayHaveOthers: hasWildcard || rules.root === true };
}

/** As `grantedNames`, in the current namespace. If the rules cannot be read, any name may be granted. */
export function useGrantedNames(
  folder: string,
  uses?: readonly string[],
): GrantedNames & { readonly isPending: boolean } {
  const { rules, prefix, isPending } = useRules();
  return { ...(rules ? grantedNames(rules, prefix + folder, uses) : { names: [], mayHaveOthers: true }), isPending };
}
