import type { Route } from '@coffer/core-api';
import { placesIn } from '../mount-places.ts';

export const WRITES = ['create', 'update', 'patch', 'delete'] as const;

/** Undefined if no mount is there, or none that the caller may know of. */
export type RouteOf = (path: string) => Route | undefined;

/** A request that changes an object. */
export interface WriteWay {
  readonly path: string;
  readonly operation: (typeof WRITES)[number];
  /** For messages. It omits the object's name. */
  readonly name: string;
  /** 0 changes, 1 deletes and 2 destroys. Protection is expected of all ways that do at least the same harm. */
  readonly harm: number;
  /** Protecting only this way, as for metadata, implies nothing for the others. */
  readonly isMinor?: boolean;
}

const PLAIN = WRITES.map((operation) => ({ operation, harm: Number(operation === 'delete') }));

const KV2: readonly (Omit<WriteWay, 'path' | 'name'> & { readonly section: string })[] = [
  ...PLAIN.map((way) => ({ ...way, section: 'data' })),
  { section: 'delete', operation: 'update', harm: 1 },
  { section: 'undelete', operation: 'update', harm: 0, isMinor: true },
  { section: 'destroy', operation: 'update', harm: 2 },
  ...PLAIN.map(({ operation, harm }) => ({ section: 'metadata', operation, harm: 2 * harm, isMinor: harm === 0 })),
];

export const KV2_SECTIONS: ReadonlySet<string> = new Set(KV2.map(({ section }) => section));

/** Policies are often written before their mounts, so an unknown mount is judged by the path alone. */
export function kv2Secret(path: string, route: Route | undefined): { mount: string; name: string } | undefined {
  const section = /\/(?:data|metadata|delete|undelete|destroy)\/(?=.)/g;
  section.lastIndex = route ? route.mount.prefix.length - 1 : 0;
  const match = section.exec(path);
  if (!match) return undefined;
  const mount = path.slice(0, match.index + 1);
  const isKv2 = !route || (route.mount.prefix === mount && placesIn(route.mount).includes('undelete'));
  return isKv2 ? { mount, name: path.slice(section.lastIndex) } : undefined;
}

/** All requests that change the object at a path. */
export function writeWays(path: string, route: Route | undefined): readonly WriteWay[] {
  const secret = kv2Secret(path, route);
  if (secret)
    return KV2.map(({ section, operation, harm, isMinor = false }) => {
      const name = `${operation} on ${section}/`;
      return { path: `${secret.mount}${section}/${secret.name}`, operation, name, harm, isMinor };
    });
  const declared = route?.path?.hidden ? undefined : route?.path;
  return PLAIN.filter(
    ({ operation }) => !declared || (operation === 'create' ? declared.exists : declared.operations[operation]),
  ).map(({ operation, harm }) => ({ path, operation, name: operation, harm }));
}

/** Those whose protection a request would get around. */
export const waysBefore = (way: WriteWay, all: readonly WriteWay[]): readonly WriteWay[] =>
  all.filter((other) => other === way || (!other.isMinor && other.harm <= way.harm));
