/* A rule also decides on the other paths to its objects, so a report of a client's patterns needs rows for these. */
import type { Route } from '@coffer/core-api';
import { hasSegmentWildcards, pathInNamespace } from '@coffer/core-policies/analysis';
import { loopShare, onceForEach } from '@coffer/kernel';
import type { EngineType, Operation, PathDeclaration } from '@coffer/sdk';
import type { ClientAccess } from './client-access.ts';
import type { ReportBuilder } from './report-builder.ts';
import { targetAt } from './targets.ts';
import type { Target } from './targets.ts';

interface SecondPath {
  /** The same for all paths of one route in one mount. */
  readonly group: string;
  /** A pattern, within the namespace. */
  readonly path: string;
}

const PARAMETER = /:(\w+)[*+?]?/g;

const routesWithOtherPaths = onceForEach(({ paths }: EngineType) => paths.filter(({ otherPaths }) => otherPaths));

/** Whether some operation of a route declares the path of another route as one of its other paths. */
function obeys(declared: PathDeclaration<unknown>, { captures, relativePath }: Route): boolean {
  return (Object.keys(declared.operations) as Operation[]).some((operation) =>
    declared.otherPaths?.({ captures, operation, data: {} }).some(({ path }) => path === relativePath),
  );
}

/** @param route of a rule's pattern, whose wildcards the router takes for names */
function declaredSecondPaths(route: Route): readonly SecondPath[] {
  const { mount, captures } = route;
  return routesWithOtherPaths(mount.type).flatMap((declared) => {
    const names = Array.from(declared.pattern.matchAll(PARAMETER), ([, name = '']) => name);
    if (!names.every((name) => name in captures) || !obeys(declared, route)) return [];
    const filled = declared.pattern.replaceAll(PARAMETER, (_, name: string) => captures[name] ?? '');
    const path = (mount.prefix + filled).replaceAll('/*/', '/+/');
    // No pattern has a wildcard for a part of a segment in its middle.
    return path.includes('*/') ? [] : [{ group: mount.entry.accessor + declared.pattern, path }];
  });
}

async function secondPathsOf(
  report: ReportBuilder,
  { namespace, path, pattern }: Target,
): Promise<readonly SecondPath[]> {
  const written = pattern.slice(namespace.path.length);
  const route = report.deps.router.route(namespace, written);
  if (!route?.path) return [];
  const stored =
    written === path && (await report.deps.authorizer.storedPathsOf({ namespace, path, operation: 'read' }));
  const byOtherName = (stored || []).map((other) => pathInNamespace(other, route));
  return [...declaredSecondPaths(route), ...byOtherName.map((one) => ({ group: namespace.path + one, path: one }))];
}

/** A pattern for a whole mount of secrets is decided at a path that is no secret's, and so has no second paths. */
function hasConditionsAcrossSections(report: ReportBuilder, access: ClientAccess, targets: readonly Target[]): boolean {
  const conditional = new Set(
    access.policies.flatMap(({ rules, namespacePath }) =>
      rules.filter((rule) => rule.controlGroup ?? rule.clientCidrs).map(({ path }) => namespacePath + path),
    ),
  );
  return targets.some(({ namespace, path, pattern }) => {
    if (!pattern.endsWith('*') || !conditional.has(pattern)) return false;
    const route = report.deps.router.route(namespace, path);
    return !route || (route.mount.type.secrets !== undefined && !route.path?.otherPaths);
  });
}

/**
 * Returns the second paths of a client's patterns. A route is left out unless one of these patterns restricts it.
 * Otherwise it gets all of its paths, since those without a restriction are the exceptions from the others.
 */
export async function secondTargets(
  report: ReportBuilder,
  access: ClientAccess,
  targets: readonly Target[],
): Promise<readonly Target[]> {
  const known = new Set(targets.map(({ pattern }) => pattern));
  const found = new Map<string, Target & Pick<SecondPath, 'group'>>();
  const restricted = new Set<string>();
  for (const source of targets) {
    await loopShare();
    for (const { group, path } of await secondPathsOf(report, source)) {
      const target = targetAt(report.deps.router, { namespace: source.namespace, path });
      if (target.pattern === source.pattern) continue;
      if (!known.has(target.pattern)) found.set(target.pattern, { ...target, group });
      if (!restricted.has(group) && (await access.isDecidedBy(target, source.pattern))) restricted.add(group);
    }
  }
  const mayOverlap = targets.some(({ namespace, pattern }) => {
    const mount = report.deps.router.mount(namespace, pattern.slice(namespace.path.length));
    return mount?.type.secrets !== undefined && hasSegmentWildcards(pattern);
  });
  if (found.size > 0 && mayOverlap)
    report.unknown.add('Where a pattern with "+" overlaps the second path of another pattern, ask for the exact path.');
  if (hasConditionsAcrossSections(report, access, targets))
    report.unknown.add(
      'Conditions for writing a secret also cover deleting it: for a whole mount, ask for the exact path.',
    );
  return [...found.values()].filter(({ group }) => restricted.has(group));
}
