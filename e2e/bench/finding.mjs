#!/usr/bin/env node
/**
 * `node e2e/bench/finding.mjs [secrets]`: how long a search takes among 100,000 secrets, and moving a tree, on one node
 * with a disk. Prints the median and the longest of some rounds, as clients see them, and the processor time that the node
 * took for each, which other programs on the machine do not change.
 */
import { Cluster, call } from '../harness/cluster.mjs';

const SECRETS = Number(process.argv[2] ?? 100_000);
const IN_TEAM = 1000;
const AT_ONCE = 64;
const ROUNDS = 9;

const cluster = await Cluster.start({ nodes: 1 });
try {
  const [node] = cluster.nodes;
  const ask = async (method, path, body, token = cluster.token) => {
    const { status, body: answer } = await call(node.url, method, path, { token, body, timeoutMs: 120_000 });
    if (status >= 300) throw new Error(`${method} ${path} answered ${status}: ${JSON.stringify(answer)}`);
    return answer;
  };
  await ask('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  let next = 0;
  const write = async () => {
    for (let at = next++; at < IN_TEAM; at = next++) {
      const name = `team0/app${at % 10}/secret${at}`;
      await ask('POST', `secret/data/${name}`, { data: { value: 'x' } });
      await ask('POST', `secret/metadata/${name}`, { custom_metadata: { owner: `person${at}` } });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, write));
  for (let team = 1; team < SECRETS / IN_TEAM; team++)
    await ask('POST', 'sys/secrets/copy', { from: 'secret/team0/', to: `secret/team${team}/` });

  const tokenWith = async (name, policy) => {
    await ask('PUT', `sys/policies/acl/${name}`, { policy });
    return (await ask('POST', 'auth/token/create', { policies: [name], no_default_policy: true })).auth.client_token;
  };
  const ofTeam = await tokenWith('team', 'path "secret/metadata/team7/*" { capabilities = ["list", "read"] }');
  const blind = await tokenWith('blind', 'path "sys/nothing" { capabilities = ["read"] }');

  /** @param {string | undefined} token root's if left out */
  const search = async (what, query, token) => {
    const tookMs = [];
    let found = 0;
    // Records that were not read for long are read from the disk once.
    const firstMs = performance.now();
    await ask('GET', `sys/secrets/search?${query}`, undefined, token);
    const coldMs = performance.now() - firstMs;
    const before = node.process.processorMs;
    for (let round = 0; round < ROUNDS; round++) {
      const begunMs = performance.now();
      found = (await ask('GET', `sys/secrets/search?${query}`, undefined, token)).data.keys.length;
      tookMs.push(performance.now() - begunMs);
    }
    const processorMs = (node.process.processorMs - before) / ROUNDS;
    report(
      what,
      tookMs,
      `processor ${processorMs.toFixed(0).padStart(5)} ms, the first ${coldMs.toFixed(0)} ms, ${found} found`,
    );
  };
  const report = (what, tookMs, more) => {
    const sorted = tookMs.toSorted((one, other) => one - other);
    const [median, longest] = [sorted[Math.floor(sorted.length / 2)], sorted.at(-1)].map((ms) => ms.toFixed(0));
    console.log(`${what.padEnd(44)} ${median.padStart(6)} ms, at most ${longest.padStart(6)} ms, ${more}`);
  };
  console.log(`${SECRETS} secrets`);
  await search('by a name that one has', 'text=team7/app9/secret999');
  await search('by a name that none has', 'text=nowhere');
  await search('by custom metadata', 'custom_metadata=owner%3Dperson471');
  await search('all of one team, by a token of that team', 'limit=10000', ofTeam);
  await search('everything, by a token that may see nothing', 'limit=10000', blind);

  const tookMs = [];
  for (const [from, to] of [
    ['secret/team7/', 'secret/moved/'],
    ['secret/moved/', 'secret/team7/'],
  ]) {
    const begunMs = performance.now();
    await ask('POST', 'sys/secrets/move', { from, to });
    tookMs.push(performance.now() - begunMs);
  }
  report('moving a tree', tookMs, `${IN_TEAM} secrets`);
} finally {
  await cluster.stop();
}
