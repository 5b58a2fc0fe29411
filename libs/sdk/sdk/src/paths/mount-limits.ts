/* The limits that the other paths of a request's mount declare. */
import { onceForEach } from '@coffer/kernel';
import { subjectOf } from '../fields/limit-subject.ts';
import type { Limit } from '../fields/limit-subject.ts';
import type { PathDeclaration } from './path.ts';
import { isSharedMount, isUsed } from './routed-request.ts';
import type { RoutedRequest } from './routed-request.ts';

/** A field of a write to another path. */
export interface PlacedLimit extends Limit {
  readonly path: PathDeclaration;
}

const PARAMETER = /:(\w+)[?*+]?/g;

/** A request may have 200 unknown parameters, and needs no token to be checked, so each path is read only once. */
const LIMITS_BY_PATH = new WeakMap<PathDeclaration, readonly PlacedLimit[]>();

function limitsOf(path: PathDeclaration): readonly PlacedLimit[] {
  const known = LIMITS_BY_PATH.get(path);
  if (known) return known;
  const captured = [...path.pattern.matchAll(PARAMETER)].map(([, name]) => name);
  const limits = Object.entries(path.operations.update ? path.fields : {})
    .filter(([name, declared]) => !captured.includes(name) && isUsed({ path, operation: 'update' }, declared))
    .map(([name, declared]) => ({ name, declared, subject: subjectOf(name), path }));
  LIMITS_BY_PATH.set(path, limits);
  return limits;
}

const firstSegment = ({ pattern }: PathDeclaration): string | undefined => pattern.split('/', 1)[0];

/** The fields of the mount's other paths. Those of an import are not for people. */
export const limitsElsewhere = onceForEach(({ mount, path }: RoutedRequest): readonly PlacedLimit[] => {
  const isRelated = (other: PathDeclaration): boolean =>
    !isSharedMount(mount) || firstSegment(other) === firstSegment(path);
  return mount.paths
    .filter((other) => other.pattern !== path.pattern && isRelated(other))
    .filter((other) => !other.hidden && !other.pattern.split('/').includes('import'))
    .flatMap(limitsOf);
});

/** A pattern with the parts of the request's path in place of its parameters. */
export const filledPattern = ({ captures }: RoutedRequest, pattern: string): string =>
  pattern.replace(PARAMETER, (_, name: string) => captures[name] ?? '');

interface LimitingObject {
  readonly relativePath: string;
  readonly limits: readonly PlacedLimit[];
}

/** The objects that the path declares in `limitedBy`, each with its path below the mount. */
export const limitingObjects = onceForEach((request: RoutedRequest): readonly LimitingObject[] => {
  const { mount, path } = request;
  const shapeOf = (pattern: string): string => pattern.replace(PARAMETER, ':');
  return (path.limitedBy ?? []).map((pattern) => ({
    relativePath: filledPattern(request, pattern),
    limits: mount.paths.filter((other) => shapeOf(other.pattern) === shapeOf(pattern)).flatMap(limitsOf),
  }));
});

/** A path for messages, such as `auth/token/roles/ROLE_NAME`. */
export const shownPath = ({ mount }: RoutedRequest, { pattern }: PathDeclaration): string =>
  mount.prefix + pattern.replace(PARAMETER, (_, name: string) => name.toUpperCase());
