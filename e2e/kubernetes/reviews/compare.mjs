#!/usr/bin/env node
/**
 * Has two injectors review the same pods, and compares the pods that come of it.
 *
 *   node e2e/kubernetes/reviews/compare.mjs --peer=https://127.0.0.1:8443 [--reviews=3000] [--seed=1]
 *
 * The peer is a webhook that is running, with the settings of `SETTINGS`. The exit code is 1 where pods differ.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { patched } from '../../../apps/injector/dist/json-patch.js';
import { certify } from '../../../libs/testing/dist/certificates/index.js';
import { SeededRandom } from '../../../libs/testing/dist/sim/seeded-random.js';
import { ServerProcess } from '../../harness/cluster.mjs';
import { eventually, freePort, root } from '../../harness/program.mjs';
import { comparable, differences } from './comparable.mjs';
import { randomReview } from './random-review.mjs';

const SETTINGS = ['-vault-address=http://vault:8200', '-vault-image=vault:1', '-cpu-request=250m'];
const SHOWN_MAX = 12;
/** Where ours is different on purpose: docs/kubernetes/injector.md says why. */
const ON_PURPOSE = /^\/pod\/spec\/shareProcessNamespace:/;

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    reviews: { type: 'string', default: '3000' },
    seed: { type: 'string', default: '1' },
  },
});
if (!values.peer) throw new Error('expected --peer=https://host:port');

/** Both are on this machine, with certificates of the moment. */
const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
const folder = mkdtempSync(join(tmpdir(), 'coffer-reviews-'));

function ask(url, review) {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    const sent = request(`${url}/mutate`, { method: 'POST', agent, headers }, (answer) => {
      const parts = [];
      answer.on('data', (part) => parts.push(part));
      answer.on('end', () => {
        const text = Buffer.concat(parts).toString();
        if (answer.statusCode === 200) resolve(JSON.parse(text));
        else reject(new Error(`${url} answers ${answer.statusCode}: ${text}`));
      });
    });
    sent.on('error', reject);
    sent.end(JSON.stringify(review));
  });
}

/** What becomes of the pod. */
async function outcome(url, review) {
  const { apiVersion, response } = await ask(url, review);
  if (apiVersion !== review.apiVersion || response.uid !== review.request.uid) return { answers: apiVersion };
  if (!response.allowed) return { refused: response.status.message };
  const patch = response.patch ? JSON.parse(Buffer.from(response.patch, 'base64')) : [];
  return { pod: comparable(patched(review.request.object, patch)) };
}

async function startOwn() {
  const { certPem, keyPem } = await certify('CN=injector');
  const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(folder, name));
  writeFileSync(cert, certPem);
  writeFileSync(key, keyPem, { mode: 0o600 });
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [`-listen=${address}`, `-tls-cert-file=${cert}`, `-tls-key-file=${key}`, '-native-side-cars=false'];
  const program = new ServerProcess(
    [join(root, 'apps/injector/bin/coffer-injector'), ...flags, ...SETTINGS],
    join(folder, 'injector.log'),
  );
  const url = `https://${address}`;
  await eventually('the injector answers', () => ask(url, randomReview(new SeededRandom(1))));
  return { program, url };
}

const found = new Map();
const counts = { alike: 0, 'refused by both': 0, different: 0 };
const own = await startOwn();
try {
  const random = new SeededRandom(Number(values.seed));
  for (let number = 1; number <= Number(values.reviews); number++) {
    const review = randomReview(random);
    const [ours, theirs] = await Promise.all([outcome(own.url, review), outcome(values.peer, review)]);
    const all = ours.refused && theirs.refused ? [] : differences(ours, theirs).filter((one) => !ON_PURPOSE.test(one));
    counts[all.length > 0 ? 'different' : ours.refused ? 'refused by both' : 'alike']++;
    for (const difference of all) {
      const place = difference.split(': ')[0].replace(/\/\d+/g, '/*');
      found.set(place, [...(found.get(place) ?? []), `review ${number}${difference}`]);
    }
  }
} finally {
  await own.program.end();
  rmSync(folder, { recursive: true, force: true });
  agent.destroy();
}
console.log(counts);
for (const [place, cases] of [...found].sort(([, a], [, b]) => b.length - a.length).slice(0, SHOWN_MAX))
  console.log(`\n${place}: ${cases.length} times, first\n${cases[0]}`);
if (counts.different > 0) process.exitCode = 1;
