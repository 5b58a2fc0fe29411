/** How fast many users of a database are revoked at once, and what others notice of it. */
import { call } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { secretReads } from './kinds.mjs';
import { load } from './wrk.mjs';

export const USERS = Number(process.env.BENCH_USERS ?? 10_000);
const MAKERS = 32;
const REST_MS = 3000;
const IDLE_SECONDS = 10;
const LATEST_MS = 900_000;

/** Others read secrets meanwhile: some 400 a second. */
const READERS = { connections: 8, pauseMs: 20 };

/**
 * @param {{cluster, place, node}} target
 * @param services see `startServices`
 * @returns {Promise<{seconds: number, idleMs: number, meanwhileMs: number}>} until the last user was gone; p99 of others' reads
 *   before and meanwhile
 */
export async function revokeMany({ cluster, place, node }, services) {
  let left = USERS;
  const maker = async () => {
    while (left-- > 0) {
      const { status, body } = await call(node.url, 'GET', 'database/creds/revoked', { token: place.token });
      if (status !== 200) throw new Error(`database/creds/revoked: ${status} ${JSON.stringify(body)}`);
    }
  };
  await Promise.all(Array.from({ length: MAKERS }, maker));
  await pause(REST_MS);
  const reads = { ...READERS, port: node.apiPort, requests: secretReads(place) };
  await load({ ...reads, seconds: 2 });
  const { p99Ms: idleMs } = await load({ ...reads, seconds: IDLE_SECONDS });
  const beginMs = performance.now();
  const path = 'sys/leases/revoke-prefix/database/creds/revoked';
  const { status } = await cluster.request(node, 'PUT', path, { body: { sync: false } });
  if (status >= 300) throw new Error(`${path}: ${status}`);
  const gone = eventually('no user is left', async () => (await services.usersOf('revoked')) === 0, LATEST_MS, 100);
  const { p99Ms: meanwhileMs } = await load({ ...reads, seconds: LATEST_MS / 1000, until: gone });
  await gone;
  return { seconds: (performance.now() - beginMs) / 1000, idleMs, meanwhileMs };
}
