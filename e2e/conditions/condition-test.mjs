/** The test that every condition needs: cause it, find it with `operator check`, run its remedy, and see it clear. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { coffer, eventually, root } from '../harness/program.mjs';

const POLL_MS = 1000;

/** The output of `operator check -format=json` on a node, with its `exitCode`. */
export async function check(cluster, node, token = cluster.token, flags = []) {
  const { code, stdout, stderr } = await cluster.cli(node, ['operator', 'check', '-format=json', ...flags], token);
  assert.notEqual(code, 1, stderr);
  return { ...JSON.parse(stdout), exitCode: code };
}

/** Runs a printed command in a shell. @returns {Promise<{stdout: string, stderr: string}>} */
export function runCommand(command, { cluster, node, token = cluster.token, input = '' }) {
  const env = { ...cleanEnvironment(), HOME: cluster.folder, VAULT_ADDR: node.url, VAULT_TOKEN: token };
  const running = promisify(execFile)('sh', ['-ec', command], {
    env: { ...env, PATH: `${dirname(coffer)}:${env.PATH}` },
  });
  running.child.stdin.end(input || undefined);
  return running;
}

const runningNodes = (cluster) => cluster.nodes.filter(({ process }) => process?.alive);

/** Stops all running nodes, then starts and unseals them. */
export async function restartAll(cluster) {
  const nodes = runningNodes(cluster);
  await Promise.all(nodes.map((node) => node.process.end()));
  await Promise.all(nodes.map((node) => cluster.restart(node)));
}

/**
 * @typedef {object} Scenario
 * @property {import('../harness/cluster.mjs').Cluster} cluster
 * @property {string} [token] for the check and the command; `''` for none
 * @property {object[]} [through] the nodes that are asked. Default: all running ones, of which one must be a standby
 * @property {() => Promise<void>} [restart] replaces `restartAll`
 * @property {(condition: object) => Promise<void>} [repair] does what the remedy says in words, before the command runs
 * @property {string} [input] for the command
 * @property {() => Promise<void>} [verify] asserts that the effect has ended
 */

/**
 * @param {string} code a literal: `condition-types.spec.ts` looks for it
 * @param {string} cause for the title
 * @param {(t: import('node:test').TestContext) => Promise<Scenario>} setUp causes the condition
 */
export function conditionTest(code, cause, setUp) {
  test(`${code}: ${cause}`, async (t) => {
    const { cluster, token, through, restart = () => restartAll(cluster), repair, input, verify } = await setUp(t);
    const nodes = through ?? runningNodes(cluster);
    assert.ok(through ?? nodes.length > 1, 'the scenario has a standby');
    const poll = (what, node, inspect) =>
      eventually(
        `${code} ${what} through ${node.id}`,
        async () => {
          const output = await check(cluster, node, token, ['-conditions-only']);
          const result = inspect(
            output,
            output.conditions.filter((one) => one.code === code),
          );
          assert.ok(result, JSON.stringify([output.errors, output.conditions.map((one) => [one.code, one.message])]));
          return result;
        },
        undefined,
        POLL_MS,
      );
    const find = (node) =>
      poll('is listed', node, ({ exitCode }, listed) =>
        listed.find(({ status, node: id }) => (code === 'node-unreachable' ? id : status === 'active') && exitCode > 1),
      );

    for (const node of nodes) await find(node);
    await restart();
    const node = nodes.at(-1);
    const condition = await find(node);
    assert.ok(existsSync(join(root, 'docs', condition.runbook.split('#')[0])), condition.runbook);

    assert.ok(repair ?? condition.command, 'the condition has a command, or the scenario follows its remedy');
    await repair?.(condition);
    if (condition.command) await runCommand(condition.command, { cluster, node, token, input });
    await poll('clears', node, ({ conditions, nodes: asked }, listed) => {
      const isKnown = asked.length > 0 && !conditions.some((one) => one.code === 'node-unreachable' && !one.node);
      return listed.length === 0 && (isKnown || token === '');
    });
    await verify?.();
  });
}
