// The first copy to a secondary, at several sizes: time, and the peak memory of both sides.
import { randomBytes } from 'node:crypto';
import { Cluster, must } from '../../harness/cluster.mjs';
import { check, ownMiB } from '../figures.mjs';
import { fillMount } from '../filled-node.mjs';
import { DR, link } from './sites.mjs';

const VALUE_BYTES = 450;
const RESTART_MS_MAX = 600_000;

async function copy(keys) {
  const sites = [];
  let watch;
  try {
    for (let site = 0; site < 2; site++) sites.push(await Cluster.start({ nodes: 1 }));
    const [primary] = sites;
    await primary.mountKv();
    await fillMount(primary, 'kv', keys, (view, at) => view.put(`key-${at}`, randomBytes(VALUE_BYTES)));
    await primary.restart(primary.nodes[0], RESTART_MS_MAX);
    await primary.ready();
    let peaks = [0, 0];
    watch = setInterval(() => (peaks = sites.map(({ nodes }, at) => Math.max(peaks[at], ownMiB(nodes[0])))), 100);
    const [a, b] = sites.map(({ nodes: [{ url }], token }) => must.bind(undefined, { url, token }));
    const begunMs = performance.now();
    await link(a, b);
    const seconds = (performance.now() - begunMs) / 1000;
    const memory = peaks.map((peak) => peak.toFixed(0)).join(' / ');
    const options = { token: primary.token, timeoutMs: RESTART_MS_MAX };
    const { data } = await b('POST', `${DR}/secondary/merkle-check`, {}, options);
    const text = `${keys} keys: ${seconds.toFixed(1)} s; peak memory of primary / secondary: ${memory} MiB`;
    check(`${text}; hashes ${data.corrupted_merkle_tree ? 'differ' : 'match'}`, data.corrupted_merkle_tree === false);
  } finally {
    clearInterval(watch);
    for (const site of sites) await site.stop();
  }
}

export async function bootstrap({ keys }) {
  for (const count of keys) await copy(count);
}
