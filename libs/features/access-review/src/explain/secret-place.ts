import type { Acl } from '@coffer/core-api';
import type { NameRouter } from '@coffer/core-policies/analysis';
import { hasPlace, placesIn } from '@coffer/core-policies/analysis';
import type { Asked } from './explain.ts';

/**
 * Where a secret is that somebody calls as commands do: `secret/app` is at `secret/data/app` where the store keeps
 * versions, and listed at `secret/metadata/app`.
 *
 * @returns the path; undefined where it is as it was asked for, or the mount is out of the caller's reach
 */
export function secretPlace(
  acl: Pick<Acl, 'touches'>,
  { namespace, path }: Pick<Asked, 'namespace' | 'path'>,
  operation: Asked['operation'],
  router: NameRouter,
): string | undefined {
  const mount = router.route(namespace, path)?.mount;
  if (!mount || mount.partOfCore || !acl.touches(namespace, mount.prefix)) return undefined;
  const key = path.slice(mount.prefix.length);
  const [first = ''] = key.split('/');
  const places = placesIn(mount);
  if (first === '' || hasPlace(places, first) || !places.includes('data') || !places.includes('metadata'))
    return undefined;
  return `${mount.prefix}${operation === 'list' || operation === 'scan' ? 'metadata' : 'data'}/${key}`;
}

/**
 * The same for who does not reach the mount, if there is one. It looks at the path alone: what is mounted is not told.
 */
export function perhapsSecretPlace(path: string, operation: Asked['operation']): string | undefined {
  const [mount = '', first = '', ...more] = path.split('/');
  if (first === '' || OF_CORE.test(mount) || OF_STORES.test(first)) return undefined;
  const place = operation === 'list' || operation === 'scan' ? 'metadata' : 'data';
  return [mount, place, first, ...more].join('/');
}

const OF_CORE = /^(sys|auth|identity|cubbyhole)$/;
const OF_STORES = /^(data|metadata|delete|undelete|destroy|subkeys|detailed-metadata)$/;
