/** How long nobody can write when the active node dies. */
import { call } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';

/**
 * Kills the leader with -9 while writers go on through the other nodes: how long until the next acknowledged write, and
 * whether each acknowledged write is there afterwards.
 */
export async function failOver(cluster, token) {
  const active = await cluster.active();
  const others = cluster.nodes.filter((each) => each !== active);
  const acknowledged = [];
  let stop = false;
  const writers = Array.from({ length: 8 }, async (_, writer) => {
    for (let count = 0; !stop; count++) {
      const at = others[(writer + count) % others.length];
      const path = `kv1/failover-${writer}-${count}`;
      const answer = await call(at.url, 'POST', path, { token, body: { value: path }, timeoutMs: 5_000 }).catch(
        () => undefined,
      );
      if (answer?.status === 204) acknowledged.push({ path, atMs: performance.now() });
      else await pause(5);
    }
  });
  await pause(1_000);
  const killedMs = performance.now();
  await cluster.kill(active);
  const giveUpMs = killedMs + 30_000;
  // writes that were on their way home when the leader died do not count: the next one that a new leader took does
  while (performance.now() < giveUpMs && (acknowledged.at(-1)?.atMs ?? 0) < killedMs + 20) await pause(2);
  await pause(1_000);
  stop = true;
  await Promise.all(writers);
  const times = acknowledged
    .map(({ atMs }) => atMs)
    .filter((atMs) => atMs > killedMs - 200)
    .sort((a, b) => a - b);
  let gapMs = 0;
  for (let index = 1; index < times.length; index++) gapMs = Math.max(gapMs, times[index] - times[index - 1]);
  let lost = 0;
  for (const { path } of acknowledged) {
    const { status } = await call(others[0].url, 'GET', path, { token });
    if (status !== 200) lost++;
  }
  return { gapMs, lost, acknowledged: acknowledged.length };
}
