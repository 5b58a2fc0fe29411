import type { Route } from '@coffer/core-api';
import { placesIn } from '../mount-places.ts';

export const WRITES = ['create', 'update', 'patch', 'delete'] as const;
export type Write = (typeof WRITES)[number];

/** Undefined if no mount is there, or none that the caller may know of. */
export type RouteOf = (path: string) => Route | undefined;

export const KV2_SECTIONS: ReadonlySet<string> = new Set(['data', 'metadata', 'delete', 'undelete', 'destroy']);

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

/** Returns the writes whose conditions are to be compared at a path. */
export function writesAt(path: string, route: Route | undefined): readonly Write[] {
  // Once the mount exists, the conditions for updating a secret cover patching and deleting it.
  if (!route && kv2Secret(path, route)) return ['create', 'update'];
  const declared = route?.path?.hidden ? undefined : route?.path;
  if (!declared) return WRITES;
  return WRITES.filter((operation) => (operation === 'create' ? declared.exists : declared.operations[operation]));
}
