/** Coffer has every operation, request field, command and flag of the real Vault, apart from those in gaps.json. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { Cluster, must } from '../harness/cluster.mjs';
import { coffer, node } from '../harness/program.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const gaps = JSON.parse(readFileSync(join(import.meta.dirname, 'gaps.json'), 'utf8'));

/** @returns {Promise<string[]>} the lines that the tool prints; it exits with 1 where something is missing */
const linesOf = (tool, ...args) =>
  new Promise((resolve, reject) => {
    const options = { env: environment(), maxBuffer: 2 ** 24 };
    execFile(node, [join(import.meta.dirname, tool), ...args], options, (error, stdout) =>
      error && error.code !== 1 ? reject(error) : resolve(stdout.trim().split('\n')),
    );
  });

/** Each gap that was found has a reason, and each reason a gap. @param {Record<string, string[]>} known patterns by reason */
function assertKnown(found, known) {
  const patterns = Object.values(known).flatMap((list) => list.map((pattern) => new RegExp(`^(?:${pattern})$`)));
  const unexplained = found.filter((gap) => !patterns.some((pattern) => pattern.test(gap)));
  const closed = patterns.filter((pattern) => !found.some((gap) => pattern.test(gap))).map(String);
  assert.deepEqual({ unexplained, closed }, { unexplained: [], closed: [] });
}

describe('beside the real Vault', { skip: skipWithout(vault) }, () => {
  const clusters = [];
  after(() => Promise.all(clusters.map((cluster) => cluster.stop())));

  async function start(options) {
    const settings = 'raw_storage_endpoint = true\n';
    const cluster = await Cluster.start({ nodes: 1, settings, ...options });
    clusters.push(cluster);
    const [{ url }] = cluster.nodes;
    await must({ url, token: cluster.token }, 'POST', 'auth/token/create-orphan', { id: 'root' });
    return url;
  }

  it('serves every operation with all its request fields', async () => {
    const [reference, subject] = await Promise.all([start({ command: [vault, 'server'] }), start()]);
    const lines = await linesOf(
      'surface.mjs',
      '--reference',
      reference,
      '--subject',
      subject,
      '--token=root',
      '--json',
    );
    const found = lines
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line))
      .flatMap(({ area, method, path, verdict, lacking = [] }) =>
        verdict === 'missing'
          ? [`${area}: ${method} ${path}`]
          : lacking.map((name) => `${area}: ${method} ${path} ${name}`),
      );
    assertKnown(found, gaps.api);
  });

  it('has every command with all its flags', async () => {
    const lines = await linesOf('commands.mjs', '--reference', vault, '--subject', coffer);
    const found = lines.slice(0, -1).flatMap((line) => {
      const [command, flags] = line.replace(/^\w+ +/, '').split(': ');
      return flags?.split(' ').map((flag) => `${command} ${flag}`) ?? [command];
    });
    assertKnown(found, gaps.commands);
  });
});
