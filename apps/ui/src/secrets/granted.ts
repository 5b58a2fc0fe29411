import { queryOptions, useQuery } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { namespace, signInNamespace } from '../api/namespace.ts';
import type { Data } from '@coffer/api-types';

/** The merged rules of a token. */
export type Rules = Partial<Data<'GET sys/internal/ui/resultant-acl'>>;

/** The next segment of a rule below a folder, with its slash if more follow; `*` if it covers the whole folder. */
function segmentBelow(rule: string, folder: string): string | undefined {
  const parts = rule.split('/');
  const segments = folder.split('/').slice(0, -1);
  for (const [at, segment] of segments.entries()) {
    const part = parts[at];
    if (at === parts.length - 1 && part?.endsWith('*')) return segment.startsWith(part.slice(0, -1)) ? '*' : undefined;
    if (part !== '+' && part !== segment) return undefined;
  }
  const name = parts[segments.length];
  return name && parts.length > segments.length + 1 ? `${name}/` : name;
}

/** The rules that grant anything, by their paths as they were written. */
export function grantingRules(
  rules: Rules,
): readonly (readonly [string, { readonly capabilities: readonly string[] }])[] {
  // The server reports a plain prefix without its asterisk.
  const globs = Object.entries(rules.glob_paths ?? {}).map(
    ([path, rule]) => [/(^|\/)\+(\/|$)|\*$/.test(path) ? path : `${path}*`, rule] as const,
  );
  return [...Object.entries(rules.exact_paths ?? {}), ...globs].filter(
    ([, { capabilities }]) => !capabilities.includes('deny'),
  );
}

/** What the granting rules name directly below a folder, with their wildcards. @param folder a full API path */
export function namedBelow(
  rules: Rules,
  folder: string,
): readonly { readonly name: string; readonly capabilities: readonly string[] }[] {
  return grantingRules(rules).flatMap(([path, { capabilities }]) => {
    const name = segmentBelow(path, folder);
    return name ? { name, capabilities } : [];
  });
}

/** Whether the rules let something be written somewhere in a folder; the place itself is judged when it is known. */
export const mayWriteIn = (mount: Mount, rules: Rules, folder = ''): boolean =>
  rules.root === true ||
  namedBelow(rules, `${mount.path}${keepsVersions(mount) ? 'data/' : ''}${folder}`).some(({ capabilities }) =>
    capabilities.some((each) => each === 'create' || each === 'update'),
  );

export const rulesQuery = queryOptions({
  queryKey: ['rules'],
  // The default policy grants this path in the token's own namespace only.
  queryFn: () => askData('GET sys/internal/ui/resultant-acl', {}, { isBackground: true, namespace: signInNamespace() }),
  staleTime: 30_000,
  // A denied request would otherwise be sent again by each component that its failure lets render.
  retryOnMount: false,
});

/** What precedes a path of the current namespace in the rules. */
export const rulePrefix = (rules: Rules | undefined): string =>
  (rules?.chroot_namespace ?? '') + (namespace() && `${namespace()}/`);

/** The token's rules. They name full paths: `prefix` is what precedes a path of the current namespace. */
export function useRules(): {
  readonly rules: Rules | undefined;
  readonly prefix: string;
  readonly isPending: boolean;
} {
  const { data, isPending } = useQuery(rulesQuery);
  return { rules: data, prefix: rulePrefix(data), isPending };
}

export function useMayWriteIn(mount: Mount, folder = ''): boolean {
  const { rules, prefix } = useRules();
  return rules !== undefined && mayWriteIn({ ...mount, path: prefix + mount.path }, rules, folder);
}
