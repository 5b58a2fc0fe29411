// What the replication benchmarks share: linking two clusters.
import { eventually } from '../../harness/program.mjs';

export const DR = 'sys/replication/dr';
const CATCH_UP_MS_MAX = 1_800_000;

/** A site is a function `(method, path, body)` that returns the body of a successful response. */
export const statusOf = async (site) => (await site('GET', `${DR}/status`)).data;

/** Enables replication, and waits until the secondary streams. */
export async function link(primary, secondary, { primaryAddress, secondaryAddress } = {}) {
  const enable = () => primary('POST', `${DR}/primary/enable`, { primary_cluster_addr: primaryAddress });
  await eventually('replication is enabled', () => enable().then(() => true));
  const { token } = (await primary('POST', `${DR}/primary/secondary-token`, { id: 'dr' })).wrap_info;
  await secondary('POST', `${DR}/secondary/enable`, { token, cluster_addr: secondaryAddress });
  await eventually(
    'the secondary is ready',
    async () => (await statusOf(secondary)).state === 'stream-wals',
    CATCH_UP_MS_MAX,
  );
}
