import type { LiveMount, Principal, Router } from '@coffer/core-api';
import { isVisible } from '@coffer/core-authorizer';
import { loopShare } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { hasPlace, placesIn } from '../mount-places.ts';
import type { RouteOf } from './write-ways.ts';
import type { PathRule } from '../rule.ts';
import { EffectFinder } from './without-effect.ts';

/** What is hardly meant in a policy that is in order. */
export interface Finding {
  readonly line: number;
  readonly text: string;
}

/** Parts of a mount's paths that are named at most. */
const PARTS_SHOWN = 8;

/** Rules that are looked at: each is compared with many others. */
const RULES_MAX = 1000;

/** Characters of the policy that these may take. */
const LENGTH_MAX = 200_000;

/**
 * What is hardly meant in a policy. It takes linear time, and other requests have their turn.
 *
 * @param author learns nothing of mounts that it may not see
 */
export async function lintPolicy(
  router: Pick<Router, 'route'>,
  namespace: NamespaceRef,
  { text, rules }: { readonly text: string; readonly rules: readonly PathRule[] },
  author: Principal,
): Promise<readonly Finding[]> {
  if (text.length > LENGTH_MAX)
    return [{ line: 0, text: `not checked: the policy has more than ${String(LENGTH_MAX)} characters` }];
  const routeOf = visibleRoutes(router, namespace, author);
  return lintRules(rules, (path) => routeOf(path)?.mount);
}

export function visibleRoutes(router: Pick<Router, 'route'>, namespace: NamespaceRef, author: Principal): RouteOf {
  const seen = new Map<LiveMount, boolean>();
  return (path) => {
    const route = router.route(namespace, path);
    const mount = route?.mount;
    if (!mount) return undefined;
    const isKnown = seen.get(mount) ?? (mount.partOfCore === true || isVisible(author, namespace, mount.prefix));
    seen.set(mount, isKnown);
    return isKnown ? route : undefined;
  };
}

/**
 * Finds rules without effect, and rules that cannot mean what they say.
 *
 * @param mountOf the mount that a path is in; undefined where there is none, or none that the author may know of
 */
export async function lintRules(
  all: readonly PathRule[],
  mountOf: (path: string) => LiveMount | undefined,
): Promise<readonly Finding[]> {
  const rules = all.slice(0, RULES_MAX);
  const effects = new EffectFinder(rules);
  const found: Finding[] = [];
  for (const rule of rules) {
    await loopShare();
    for (const text of [...(rule.warnings ?? []), wrongPath(rule), unknownPart(rule, mountOf), effects.without(rule)])
      if (text !== undefined) found.push({ line: rule.line ?? 0, text: `path "${rule.path}": ${text}` });
  }
  const [rest] = all.slice(RULES_MAX);
  if (rest) found.push({ line: rest.line ?? 0, text: 'too many findings: the rest of the policy was not checked' });
  return found;
}

function wrongPath({ path, capabilities }: PathRule): string | undefined {
  if (path.startsWith('v1/')) return 'rule paths must not start with "v1/"';
  if (path.slice(0, -1).includes('*'))
    return '"*" is a wildcard only at the end of a path: use "+" to match one segment';
  if (capabilities.size === 0) return 'the rule has no capabilities, so it removes what broader rules grant';
  return undefined;
}

/** As for `secret/app` where version 2 of a store has its secrets at `secret/data/app`. */
function unknownPart({ path }: PathRule, mountOf: (path: string) => LiveMount | undefined): string | undefined {
  const mount = mountOf(path);
  if (!mount || !path.startsWith(mount.prefix)) return undefined;
  const [first = '', ...more] = path.slice(mount.prefix.length).split('/');
  if (first === '' || first.includes('{{') || first === '+' || (more.length === 0 && first.endsWith('*')))
    return undefined;
  const known = placesIn(mount);
  if (hasPlace(known, first)) return undefined;
  const shown = known.slice(0, PARTS_SHOWN).map((part) => `"${mount.prefix}${part}"`);
  return (
    'the rule matches nothing: paths of this mount begin with ' +
    `${shown.join(', ')}${known.length > PARTS_SHOWN ? ', …' : ''}`
  );
}
