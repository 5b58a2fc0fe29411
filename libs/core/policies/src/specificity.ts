/* Compares rules for different paths to one object, which the order of rules for one path cannot do. */
import type { Route } from '@coffer/core-api';

/** A path with its namespace, and its route if it has one. */
export interface RoutedPath {
  readonly path: string;
  readonly route: Route | undefined;
}

/**
 * Returns how many characters of the object's name a rule spells out: 0 for `sys/policy/*`, and 4 for
 * `sys/policy/app-*`. A rule without wildcards gets infinity, unless the path has no name in it.
 *
 * @param rulePath must match `own`
 * @param other another path to the object. Where both routes have a parameter in common, only such parameters count.
 */
export function specificity(rulePath: string, own: RoutedPath, other: RoutedPath): number {
  const positions = namePositions(own, other);
  if (positions.length > 0 && rulePath === own.path) return Number.POSITIVE_INFINITY;
  const segments = rulePath.split('/');
  let characters = 0;
  for (const position of positions) {
    const segment = segments[position];
    if (segment === undefined || segment === '+') continue;
    // A complete segment says more than the same text before a wildcard.
    characters += segment.endsWith('*') ? segment.length - 1 : segment.length + 1;
  }
  return characters;
}

/** Returns the indexes of the segments that name the object. */
function namePositions({ path, route }: RoutedPath, other: RoutedPath): readonly number[] {
  if (!route?.path) return [];
  const all = Object.keys(route.captures);
  const common = all.filter((name) => other.route?.captures[name] !== undefined);
  const names = common.length > 0 ? common : all;
  const positions: number[] = [];
  let position = path.split('/').length - route.relativePath.split('/').length;
  for (const part of route.path.pattern.split('/')) {
    const name = /^:(\w+)/.exec(part)?.[1];
    const length = name === undefined ? 1 : (route.captures[name] ?? '').split('/').length;
    if (name !== undefined && names.includes(name))
      for (let offset = 0; offset < length; offset++) positions.push(position + offset);
    position += length;
  }
  return positions;
}
