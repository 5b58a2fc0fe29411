/** `server -recovery` on a node of a cluster of tests. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ServerProcess, call } from './cluster.mjs';
import { Hopeless, eventually } from './program.mjs';

const ATTEMPT = 'sys/generate-recovery-token/attempt';

/** Starts a node in recovery mode. @returns what sends requests to it, with the recovery token */
export async function recover(cluster, node) {
  const command = [...cluster.command, '-recovery', `-config=${node.configFile}`];
  node.process = new ServerProcess(command, join(cluster.folder, `${node.id}.log`));
  await eventually('recovery mode', async () => {
    if (!node.process.alive) throw new Hopeless(`it ended: ${node.process.log.slice(-2000)}`);
    return (await call(node.url, 'GET', ATTEMPT)).status === 200;
  });
  const generate = async (...args) => {
    const run = await cluster.cli(node, ['operator', 'generate-root', '-recovery-token', '-format=json', ...args], '');
    assert.equal(run.code, 0, run.stderr);
    return JSON.parse(run.stdout);
  };
  const { nonce, otp } = await generate('-init');
  const { encoded_token: encoded } = await generate(`-nonce=${nonce}`, cluster.keys[0]);
  const { token } = await generate(`-decode=${encoded}`, `-otp=${otp}`);
  assert.ok(!node.process.log.includes(token));
  return (method, path, body) => call(node.url, method, path, { token, body, timeoutMs: 60_000 });
}

/**
 * Stops a node, and starts it in recovery mode.
 *
 * @param {string} mount of KV version 1
 * @returns what sends requests to the record of a secret of that mount, by the secret's name
 */
export async function recoverSecrets(cluster, node, mount) {
  const { uuid } = (await cluster.must('GET', `sys/mounts/${mount}`)).data;
  await node.process.end();
  const ask = await recover(cluster, node);
  return (method, name, body) => ask(method, `sys/raw/logical/${uuid}/entries/${name}`, body);
}
