import type { Consequence, Dependent, DependentsSearch, RemovalTarget } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { keyPages, pauseOf } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import { folderOf, leasesOf } from './records.ts';

const PAGE = 500;

const lease = (effect: Consequence['effect'], text: string): Consequence => ({ type: 'lease', effect, text });
const REVOKED = lease('deleted', 'revokes leases');
const TOKENS_REVOKED = lease('deleted', 'revokes tokens, with their child tokens and leases');
const DROPPED = lease('left', 'discards imported leases without revoking them');
const LEFT = lease('left', 'leaves leases valid until they expire or are revoked');

function affected(target: RemovalTarget): readonly [prefixes: readonly string[], Consequence] {
  if (target.kind === 'namespace') return [[''], REVOKED];
  if (target.kind === 'mount') {
    const { entry } = target;
    return [[prefixOf(entry)], entry.table === 'secret' && pauseOf({}, 'lease-request', target) ? DROPPED : REVOKED];
  }
  if (target.kind !== 'objects') return [[], LEFT];
  const prefixes = target.leases?.map((prefix) => target.mount.prefix + prefix) ?? [];
  return [prefixes, LEFT];
}

/** Counts leases by their prefixes. It names no ID, which would be enough to renew a lease. */
export async function* leaseDependents({ target, caller, reader }: DependentsSearch): AsyncIterable<Dependent> {
  const [{ namespace }, [prefixes, consequence]] = [target, affected(target)];
  const root = leasesOf(namespace.id);
  for (const prefix of prefixes)
    for await (const keys of keyPages(reader, root + prefix, PAGE))
      for (const [name, { length: count }] of Map.groupBy(keys, (key) => folderOf(key.slice(root.length))))
        yield {
          consequence: consequence === REVOKED && name.startsWith('auth/') ? TOKENS_REVOKED : consequence,
          name,
          count,
          isVisible: permits(caller, { namespace, path: `sys/leases/lookup/${name}`, operation: 'list' }),
        };
}
