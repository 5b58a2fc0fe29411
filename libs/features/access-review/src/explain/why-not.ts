import { outranks, rankOf } from '@coffer/core-policies/analysis';

/** Why the rule for one path counts, and not the one for another that matches as well: Vault's order. */
export function whyFirst(first: string, other: string, denies: boolean): string {
  const [a, b] = [rankOf(first), rankOf(other)];
  const isPattern = a.isPrefix || a.wildcards > 0;
  if (!isPattern && (b.isPrefix || b.wildcards > 0)) return 'it is an exact match';
  if (!outranks(a, b))
    return denies
      ? 'a deny applies with and without the trailing slash'
      : 'a list is matched without its trailing slash first';
  if (!isPattern) return 'it names the path with its trailing slash';
  if (a.firstWildcard !== b.firstWildcard) return 'its first wildcard comes later';
  if (a.isPrefix !== b.isPrefix) return 'it does not end with "*"';
  if (a.wildcards !== b.wildcards) return 'it has fewer "+"';
  return a.path.length === b.path.length ? 'it sorts last lexicographically' : 'it is longer';
}
