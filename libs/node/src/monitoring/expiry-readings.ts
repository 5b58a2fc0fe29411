import { gauge } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import type { NodeServices } from '../services.ts';

const MOUNTS_MAX = 125;

/** Secrets with an expiry date. Mounts beyond the limit are summed under `*`, so that an alert misses none. */
export function expiryReadings({ secrets }: Pick<NodeServices, 'secrets'>): readonly Reading[] {
  const mounts = secrets.expiryCounts();
  const rest = new Map<string, number>();
  for (const { counts } of mounts.slice(MOUNTS_MAX))
    for (const [state, count] of counts) rest.set(state, (rest.get(state) ?? 0) + count);
  const readings = (namespace: string, path: string, counts: ReadonlyMap<string, number>): Reading[] =>
    [...counts].map(([state, count]) => gauge('secret.kv.expiry', count, { namespace, mount_point: path, state }));
  return [
    ...mounts
      .slice(0, MOUNTS_MAX)
      .flatMap(({ entry, counts }) => readings(entry.namespace.path || 'root', entry.path, counts)),
    ...readings('*', '*', rest),
  ];
}
