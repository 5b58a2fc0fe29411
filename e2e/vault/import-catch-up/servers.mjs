/** A Vault on Raft to take snapshots of, and the command that imports them. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { Cluster } from '../../harness/cluster.mjs';
import { serverCommand } from '../../harness/program.mjs';
import { coffer } from '../../harness/program.mjs';
import { environment } from '../programs.mjs';

/** One unsealed Raft node of Vault or Coffer. Its unseal key is in the file `<name>.keys`. */
export async function startNode(program, name, folder, settings = '', env = {}) {
  const cluster = Object.assign(new Cluster(folder, serverCommand(program)), { settings });
  const node = Object.assign(await cluster.place(name), {
    storageLines: '  performance_multiplier = 1\n',
    env: environment({ VAULT_ALLOW_PENDING_REMOVAL_DUPLICATE_HCL_ATTRIBUTES: 'true', ...env }),
  });
  cluster.configure(node);
  await cluster.launch(node);
  await cluster.initialise();
  const [{ url, process }, { token, keys }] = [node, cluster];
  writeFileSync(join(folder, `${name}.keys`), keys[0]);
  return { url, token, key: keys[0], name, folder, process, stop: () => node.process.end('SIGKILL') };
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
