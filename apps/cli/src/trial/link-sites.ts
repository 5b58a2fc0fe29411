import { join } from 'node:path';
import type { Responses } from '@coffer/api-types';
import { DR } from '../commands/operator/replication-status.ts';
import type { ReplicationStatus } from '../commands/operator/replication-status.ts';
import { waitFor } from './bring-up.ts';
import type { RunningTrial } from './bring-up.ts';
import { readKeys, writeKeys } from './keys-file.ts';
import { StartError } from './start-error.ts';

/** Empty while the cluster cannot tell. */
export async function statusOf({ active }: RunningTrial): Promise<Partial<ReplicationStatus>> {
  return (await active.request<{ data: ReplicationStatus }>({ method: 'GET', path: `${DR}/status` })).body.data ?? {};
}

function write<T>(site: RunningTrial, path: string, body: object = {}): Promise<Partial<T>> {
  const { active, token } = site;
  return waitFor(`the nodes to accept ${path}`, site, async () => {
    const response = await active.request<T>({ method: 'POST', path: `sys/replication/${path}`, token, body });
    if (response.status >= 300)
      throw new StartError(`sys/replication/${path} failed on ${active.id}: ${response.errors}`);
    return response.body;
  });
}

/** Makes the second cluster a secondary of the first, unless it has or had a role already. @throws StartError */
export async function linkSites(
  primary: RunningTrial,
  secondary: RunningTrial,
  kind: 'dr' | 'performance',
): Promise<void> {
  const { mode, paused, serving } = await statusOf(secondary);
  if (mode === 'secondary' && (serving === undefined) !== (kind === 'dr'))
    secondary.warn(
      `-${kind}-secondary has no effect: the second cluster is of the other kind. Use a new -data directory.`,
    );
  if (mode !== 'disabled' || paused) return;
  await write(primary, `${kind}/primary/enable`);
  const activation = await write<NonNullable<Responses['POST sys/replication/dr/primary/secondary-token']>>(
    primary,
    `${kind}/primary/secondary-token`,
    {
      id: kind,
    },
  );
  await write(secondary, `${kind}/secondary/enable`, { token: activation.wrap_info?.token });
  // A secondary keeps its own unseal key, and has the primary's tokens.
  const file = join(secondary.data, 'init.json');
  const keys = readKeys(file);
  if (keys) writeKeys(file, { ...keys, root_token: primary.token });
  await waitFor('the secondary to catch up', secondary, async () => {
    const status = await statusOf(secondary);
    return status.serving ?? status.ready_to_promote;
  });
}
