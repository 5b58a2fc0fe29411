/** A Vault on Raft to take snapshots of, and the command that imports them. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { freePort } from '../../../libs/testing/dist/free-port.js';
import { ServerProcess, call, must } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';
import { coffer } from '../../harness/program.mjs';
import { environment } from '../programs.mjs';

/** One unsealed Raft node of Vault or Coffer. Its unseal key is in the file `<name>.keys`. */
export async function startNode(program, name, folder, settings = '') {
  const [port, clusterPort] = [await freePort(), await freePort()];
  const url = `http://127.0.0.1:${port}`;
  const at = (file) => join(folder, file);
  mkdirSync(at(name));
  writeFileSync(
    at(`${name}.hcl`),
    `storage "raft" {\n path = "${at(name)}"\n node_id = "${name}"\n performance_multiplier = 1\n}
    listener "tcp" {\n address = "127.0.0.1:${port}"\n cluster_address = "127.0.0.1:${clusterPort}"\n tls_disable = true\n}
    api_addr = "${url}"
    cluster_addr = "https://127.0.0.1:${clusterPort}"
    disable_mlock = true
    ${settings}`,
  );
  const process = new ServerProcess(
    [program, 'server', `-config=${at(`${name}.hcl`)}`],
    at(`${name}.log`),
    environment({ VAULT_ALLOW_PENDING_REMOVAL_DUPLICATE_HCL_ATTRIBUTES: 'true' }),
  );
  const until = (path, status, token) =>
    eventually(`${name}: ${path}`, async () => (await call(url, 'GET', path, { token })).status === status);
  await until('sys/health', 501);
  const { keys, root_token: token } = await must({ url }, 'PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  await must({ url }, 'PUT', 'sys/unseal', { key: keys[0] });
  await until('sys/health', 200);
  await until('sys/mounts', 200, token);
  writeFileSync(at(`${name}.keys`), keys[0]);
  return { url, token, name, folder, process, stop: () => process.end('SIGKILL') };
}

/** @returns a promise of the outcome, with the process as its `child` */
function run(program, { url, token, env: more }, folder, args) {
  const { promise, resolve } = Promise.withResolvers();
  const env = environment({ HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token, VAULT_CLIENT_TIMEOUT: '600', ...more });
  const child = execFile(program, args, { env, cwd: folder }, (error, stdout, stderr) =>
    resolve({ status: error ? (error.code ?? error.signal) : 0, stdout, stderr, output: stdout + stderr }),
  );
  return Object.assign(promise, { child });
}

export async function snapshot(source, file) {
  const response = await fetch(`${source.url}/v1/sys/storage/raft/snapshot`, {
    headers: { 'X-Vault-Token': source.token },
  });
  if (!response.ok) throw new Error(await response.text());
  await writeFile(join(source.folder, file), response.body);
  return file;
}

export const importFrom = (source, file, target, ...flags) =>
  run(coffer, target, source.folder, ['operator', 'import', `-keys-file=${source.name}.keys`, ...flags, file]);

/** Forwards to a server. `onRequest` sees each request first, and may delay it or end its response. */
export async function startRelay({ url, token }, onRequest) {
  const relay = createServer(async (incoming, response) => {
    const { method, headers } = incoming;
    await onRequest(`${method} ${incoming.url.slice('/v1/'.length)}`, response);
    if (response.writableEnded) return;
    const forwarded = request(url + incoming.url, { method, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    );
    incoming.pipe(forwarded).once('error', () => response.destroy());
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${relay.address().port}`, token, stop: () => relay.close().closeAllConnections() };
}

/** Calls `make` with each number below `count`, several at a time. */
export async function many(count, make) {
  let next = 0;
  const worker = async () => {
    while (next < count) await make(next++);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}
