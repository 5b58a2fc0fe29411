import { onceForEach } from '@coffer/kernel';
import type { ParsedPolicy } from '../parse-policy.ts';
import type { PathRule } from '../rule.ts';
import { isGuard } from './gaps.ts';
import { KV2_SECTIONS } from './write-ways.ts';

const DEPTH_MAX = 6;

/** The folders before a rule's first wildcard, the deepest last. All paths of a KV secret have the same ones. */
function foldersOf({ path }: PathRule): readonly string[] {
  const segments = path.split('/').filter((one) => !KV2_SECTIONS.has(one));
  const depth = [...segments.slice(0, DEPTH_MAX), ''].findIndex((one) => /^$|[+*]/.test(one));
  return Array.from({ length: depth + 1 }, (_, count) => segments.slice(0, count).join('/'));
}

const indexOf = onceForEach(({ rules }: ParsedPolicy) => ({
  guards: rules.filter(isGuard).map(foldersOf),
  all: new Set(rules.flatMap(foldersOf)),
  deepest: new Set(rules.map((rule) => foldersOf(rule).at(-1))),
}));

/** The policies with a rule above or below a protecting one. Most holders differ only in the others. */
export function nearGuards(policies: readonly ParsedPolicy[]): readonly ParsedPolicy[] {
  const guards = policies.flatMap((policy) => indexOf(policy).guards);
  return policies.filter((policy) => {
    const { all, deepest } = indexOf(policy);
    return guards.some((folders) => all.has(folders.at(-1) ?? '') || folders.some((one) => deepest.has(one)));
  });
}
