import type { Route } from '@coffer/core-api';
import { canonicalMountType } from '@coffer/kernel';
import { RequestError, coerce, isLeftOut } from '@coffer/sdk';
import type { Field, IsLegacy, JsonObject, Request } from '@coffer/sdk';

/** Writes that members of an older data format would drop or misread. */
export interface FormatFeature {
  /** The first data format that has them. */
  readonly format: number;
  /** Mount types: `pki`, `auth/cert`, `system`. Left out: all. */
  readonly types?: readonly string[];
  /** Matches the path below the mount. */
  readonly path: RegExp;
  /**
   * New fields; `config.name` is a member of an object. The zero value and the default do not count, since clients
   * send them for what the user left out. Without `fields` and `values`, the whole route is new.
   */
  readonly fields?: readonly string[];
  /** New values, by field. */
  readonly values?: Readonly<Record<string, RegExp>>;
  /** A further condition. */
  readonly when?: (request: Request, isLegacy: IsLegacy) => boolean;
}

/** A feature that a request uses. */
export interface UsedFeature {
  readonly format: number;
  /** For errors: `the field "name"`. */
  readonly name: string;
}

/** The feature of the newest format that a write uses. @param route undefined if this node does not know the mount */
export function newestFeatureOf(
  features: readonly FormatFeature[],
  request: Request,
  route: Route | undefined,
  isLegacy: IsLegacy,
): UsedFeature | undefined {
  let newest: UsedFeature | undefined;
  for (const feature of features) {
    if (feature.format <= (newest?.format ?? 0) || feature.when?.(request, isLegacy) === false) continue;
    if (!(route?.path ? isOnRoute(feature, route) : mayBeOnPath(feature, request.path))) continue;
    const name = usedPart(feature, request.data, route);
    if (name !== undefined) newest = { format: feature.format, name };
  }
  return newest;
}

function isOnRoute({ types, path }: FormatFeature, route: Route): boolean {
  const { table, type, external } = route.mount.entry;
  // The client or the plugin chooses these names.
  if (external || route.path?.arbitraryFields) return false;
  const canonical = canonicalMountType(table, type);
  return (types?.includes(table === 'auth' ? `auth/${canonical}` : canonical) ?? true) && path.test(route.relativePath);
}

/** Bounds the work for a path that a client has made up. */
const MOUNT_SEGMENTS_MAX = 64;

/** A standby may not have loaded a mount that the leader has just created: it may end at any slash. */
function mayBeOnPath(feature: FormatFeature, path: string): boolean {
  let start = 0;
  return path.split('/', MOUNT_SEGMENTS_MAX).some((segment) => {
    start += segment.length + 1;
    return feature.path.test(path.slice(start));
  });
}

function usedPart({ fields, values }: FormatFeature, data: JsonObject, route: Route | undefined): string | undefined {
  // An older leader rejects an unknown route itself.
  if (!fields && !values) return route?.path && 'this endpoint';
  const field = fields?.find((name) => isSet(name, data, route?.path?.fields[name]));
  if (field !== undefined) return `the field "${field}"`;
  for (const [name, pattern] of Object.entries(values ?? {})) {
    const value = sentValue(name, data, route?.path?.fields[name]);
    const match = typeof value === 'string' ? pattern.exec(value) : null;
    if (match) return `${JSON.stringify(match[0])} in the field "${name}"`;
  }
  return undefined;
}

function sentValue(name: string, data: JsonObject, declared: Field<unknown> | undefined): unknown {
  const [outer = '', member] = name.split('.');
  const key = [outer, ...(declared?.aliases ?? [])].find((candidate) => Object.hasOwn(data, candidate));
  const value = key === undefined ? undefined : data[key];
  return member === undefined ? value : (value as JsonObject | null | undefined)?.[member];
}

function isSet(name: string, data: JsonObject, declared: Field<unknown> | undefined): boolean {
  const value = sentValue(name, data, declared);
  if (value === undefined || value === null) return false;
  try {
    return !isLeftOut(declared ? coerce(name, declared, value) : value, declared?.default);
  } catch (error) {
    // An older leader would ignore an invalid value, too.
    if (error instanceof RequestError) return true;
    throw error;
  }
}
