#!/usr/bin/env node
/**
 * `node e2e/bench/certificates.mjs [certificates]`: what a start, issuing and a failover cost with a million stored
 * certificates, beside a thousand; and how long issuing takes during tidy. Fails where one of them takes twice the
 * processor time. The stored certificates are copies of one, under numbers of their own; each tenth has ended.
 * Needs 2 GB of disk for each of three nodes.
 */
import { randomBytes } from 'node:crypto';
import { keepCertificate } from '../../libs/plugins/secrets/pki/dist/inventory/certificate-store.js';
import { serialKey } from '../../libs/plugins/secrets/pki/dist/pki.js';
import { Cluster, must } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { check, ownMiB, spread, timesOf } from './figures.mjs';
import { fillMount } from './filled-node.mjs';

const HOUR_MS = 3_600_000;
const ISSUED = 3000;
/** Processor time is told in ticks of 10 ms, and a collection may fall into it. */
const NOISE_MS = 200;
/** Of processor time in 5 s. Heartbeats alone take 100 on a slow machine, and ordering files takes thousands. */
const RESTING_MS = 250;

const issue = ({ token }, { url }) => must({ url, token }, 'POST', 'pki/issue/web', { common_name: 'a.example.com' });

async function fill(cluster, count) {
  await cluster.must('POST', 'sys/mounts/pki', { type: 'pki' });
  const root = await cluster.must('POST', 'pki/root/generate/internal', { common_name: 'Top', key_type: 'ec' });
  await cluster.must('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '24h' });
  const certificate = (await issue(cluster, cluster.nodes[0])).data.certificate.replace(/-----[^-]+-----|\n/g, '');
  const nowMs = Date.now();
  await fillMount(cluster, 'pki', count, (view, at) =>
    keepCertificate(view, serialKey(randomBytes(20).toString('hex')), {
      certificate,
      issuerId: root.data.issuer_id,
      notAfterMs: nowMs + (at % 10 === 0 ? -100 : 100) * HOUR_MS + at,
      revokedMs: 0,
    }),
  );
}

/** A store that was filled in a hurry puts its files in order for a while. */
const rested = ({ process }) =>
  eventually(
    'the node rests',
    async () => {
      const beforeMs = process.processorMs;
      await pause(5000);
      return process.processorMs - beforeMs < RESTING_MS;
    },
    HOUR_MS,
  );

/** @returns processor time for 1,000, in milliseconds */
async function issuing(cluster, node) {
  const some = () =>
    timesOf(
      (count) => count < ISSUED,
      () => issue(cluster, node),
    );
  await some();
  const beforeMs = node.process.processorMs;
  console.log(`  issuing: ${spread(await some())}`);
  return ((node.process.processorMs - beforeMs) / ISSUED) * 1000;
}

/** One client issues, before, during and after tidy. */
async function tidying(cluster, node, count) {
  const paced = (goesOn) => timesOf(goesOn, () => issue(cluster, node), 1);
  console.log(`  one client before tidy: ${spread(await paced((done) => done < ISSUED))}`);
  const [beforeMs, begunMs] = [node.process.processorMs, performance.now()];
  await cluster.must('POST', 'pki/tidy', { tidy_cert_store: true });
  let status;
  const statusOf = async () => (status = (await cluster.must('GET', 'pki/tidy-status')).data).state === 'Finished';
  const ended = eventually('tidy ends', statusOf, HOUR_MS, 500);
  const [times] = await Promise.all([paced(() => status?.state !== 'Finished'), ended]);
  console.log(`  one client during tidy: ${spread(times)}`);
  const [spentMs, seconds] = [node.process.processorMs - beforeMs, Math.round((performance.now() - begunMs) / 1000)];
  console.log(`  tidy and that client: ${seconds} s, ${spentMs} ms of processor time, ${Math.round(ownMiB(node))} MiB`);
  console.log(`  one client after tidy: ${spread(await paced((done) => done < ISSUED))}`);
  check(`tidy removed ${status.cert_store_deleted_count}`, status.cert_store_deleted_count === Math.ceil(count / 10));
}

/** @returns processor time of the two others until one issues, in milliseconds */
async function failingOver(cluster) {
  const former = await cluster.active();
  const left = cluster.nodes.filter((node) => node !== former);
  await Promise.all(left.map(rested));
  const spentMs = () => left.reduce((sum, { process }) => sum + process.processorMs, 0);
  const [beforeMs, killedMs] = [spentMs(), performance.now()];
  await cluster.kill(former);
  await eventually('the next node issues', () => issue(cluster, left[0]));
  console.log(`  the next node issues after ${Math.round(performance.now() - killedMs)} ms`);
  return spentMs() - beforeMs;
}

async function measure(count) {
  console.log(`${count} certificates`);
  const cluster = await Cluster.start({ initialise: false });
  try {
    const [first, ...others] = cluster.nodes;
    for (const node of others) await cluster.kill(node);
    cluster.nodes = [first];
    await cluster.initialise();
    await fill(cluster, count);
    await cluster.restart(first);
    await rested(first);
    await first.process.end();
    await cluster.restart(first);
    await eventually('the node issues', () => issue(cluster, first));
    const figures = { start: first.process.processorMs, 'issuing 1,000': await issuing(cluster, first) };
    console.log(`  ${JSON.stringify(figures)}, ${Math.round(ownMiB(first))} MiB`);
    await tidying(cluster, first, count);
    cluster.nodes = [first, ...others];
    for (const node of others) await cluster.restart(node, HOUR_MS);
    const hasVotes = async () =>
      (await cluster.must('GET', 'sys/storage/raft/configuration')).data.config.servers.filter((one) => one.voter);
    await eventually('three nodes vote', async () => (await hasVotes()).length === 3, HOUR_MS, 1000);
    return { ...figures, failover: await failingOver(cluster) };
  } finally {
    await cluster.stop();
  }
}

const few = await measure(1000);
const many = await measure(Number(process.argv[2] ?? 1_000_000));
for (const [name, ms] of Object.entries(many))
  check(
    `${name}: ${Math.round(ms)} ms of processor time, beside ${Math.round(few[name])}`,
    ms < 2 * few[name] + NOISE_MS,
  );
