import type { LiveMount, Router } from '@coffer/core-api';
import { allows } from '@coffer/core-secrets';
import type { Reach } from '@coffer/core-secrets';
import { clientName, isoTime, loopShare } from '@coffer/kernel';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import type { UsageGroup } from './usage-reports.ts';

export const READER = {
  client_name: schema.string('Name of the client, such as `worker (AppRole)`.').optional(),
  display_name: schema.string('Display name of the client.'),
  entity_id: schema.string('Its entity. Empty for a token without one.'),
  actor_entity_id: schema.string("For an agent's token: the agent's entity.").optional(),
  remote_address: schema.string('Its IP address.'),
  reads: schema.int('Number of reads in the period.'),
  last_read_time: schema.string('Time of the last read, in RFC 3339.'),
  version: schema.int('The version that it read last, if known.').nullable(),
  stale: schema.bool('It has not read the current value.'),
};

/** When a secret got its current value, in milliseconds since 1970. */
export interface LastChange {
  readonly timeMs: number;
  readonly version: number | undefined;
}

const dataPrefixOf = ({ type }: LiveMount): string => type.secrets?.readPaths('')[0] ?? '';

/** The secret whose data a recorded path stands for, if any. @param path below the mount */
export function secretNameOf(router: Pick<Router, 'route'>, mount: LiveMount, path: string): string | undefined {
  const prefix = dataPrefixOf(mount);
  if (path.startsWith(prefix)) return path.slice(prefix.length);
  const isEndpoint = router.route(mount.entry.namespace, mount.prefix + path)?.path?.pattern.startsWith(':') === false;
  // Otherwise it is from before an upgrade from KV version 1.
  return isEndpoint ? undefined : path;
}

/** Without versions, a member of that name is the user's data. */
function versionOf(mount: LiveMount, { path, version }: UsageGroup): number | undefined {
  const prefix = dataPrefixOf(mount);
  return prefix !== '' && path.startsWith(prefix) ? version : undefined;
}

/** When a secret came to its path, at the latest, and when it last changed. */
export interface SecretTimes {
  /** In milliseconds since 1970; 0 if it is before the recorded writes. */
  readonly arrivedMs: number;
  readonly change: LastChange | undefined;
}

/**
 * From the secret itself if it keeps its times and the caller may read them, else from the recorded writes.
 *
 * @param writes the most recent first
 */
export async function timesOf(reach: Reach, name: string, writes: readonly UsageGroup[]): Promise<SecretTimes> {
  const { tree, mount } = reach;
  const mayRead = tree.readPaths(name).some((path) => allows(reach, path, 'read'));
  const versions = (mayRead ? (await tree.take(mount.context.view, name))?.versions : undefined) ?? [];
  const current = versions.at(-1);
  if (!current?.createdMs) {
    const writtenMs = writes[0]?.lastMs;
    return { arrivedMs: writtenMs ?? 0, change: writtenMs ? { timeMs: writtenMs, version: undefined } : undefined };
  }
  // A copy, a move or an import keeps the times of its source.
  const copiedMs = writes.find(({ isVersioned }) => !isVersioned)?.lastMs ?? 0;
  return {
    arrivedMs: Math.max(versions[0]?.createdMs ?? 0, copiedMs),
    change: { timeMs: Math.max(current.createdMs, copiedMs), version: current.version },
  };
}

/** One row for each client and address, the stale ones first. @param groups the most recent first */
export async function readersOf(
  mount: LiveMount,
  groups: readonly UsageGroup[],
  change: LastChange | undefined,
): Promise<readonly Infer<typeof READER>[]> {
  const readers = new Map<string, Infer<typeof READER>>();
  for (const group of groups) {
    const { client, count, lastMs } = group;
    if (!client) continue;
    await loopShare();
    const version = versionOf(mount, group);
    const isOtherVersion = version !== undefined && version !== (change?.version ?? version);
    const stale = isOtherVersion || lastMs < (change?.timeMs ?? 0);
    const key = JSON.stringify([client.entityId, client.tokenDigest, client.displayName, client.address]);
    const reader = readers.get(key) ?? {
      client_name: client.clientName ?? clientName({ ...client, namespace: group.namespace }),
      display_name: client.displayName,
      entity_id: client.entityId,
      actor_entity_id: client.actorId,
      remote_address: client.address,
      reads: 0,
      last_read_time: isoTime(lastMs),
      version: version ?? null,
      stale,
    };
    readers.set(key, { ...reader, reads: reader.reads + count, stale: reader.stale && stale });
  }
  return [...readers.values()].sort((a, b) => Number(b.stale) - Number(a.stale));
}
