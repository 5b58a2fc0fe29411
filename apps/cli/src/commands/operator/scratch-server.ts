import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { ApiClient } from '@coffer/api-client';
import { CommandError } from '../../command-error.ts';

/** The build puts all programs into one directory. */
const PROGRAM = fileURLToPath(new URL('./coffer.mjs', import.meta.url));
/** It holds the source's secrets, so it must not outlive a command that is killed. */
const EXIT_WITH_PARENT = 'data:text/javascript,process.once("disconnect",()=>process.kill(process.pid,"SIGKILL"))';
/** Printed once it listens: until then, another program could have the port. */
const READY = 'VAULT_ADDR=';
const OUTPUT_LENGTH_MAX = 8192;
const TIMEOUT_MS = 120_000;

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  return port;
}

/**
 * Runs an empty server that keeps its data in memory, for as long as `use` takes. It listens on loopback, has a random
 * root token, and gets nothing of this process's environment.
 *
 * @throws CommandError if it does not start
 */
export async function withScratchServer<T>(use: (client: ApiClient) => Promise<T>): Promise<T> {
  const [token, address] = [randomUUID(), `127.0.0.1:${String(await freePort())}`];
  const flags = ['-dev', '-dev-no-kv', '-dev-no-store-token', `-dev-listen-address=${address}`, '-log-level=error'];
  const server = spawn(
    process.execPath,
    [...process.execArgv, '--import', EXIT_WITH_PARENT, PROGRAM, 'server', ...flags],
    {
      env: { COFFER_DEV_ROOT_TOKEN_ID: token, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    },
  );
  try {
    await new Promise<void>((resolve, reject) => {
      let [output, errors] = ['', ''];
      server.stdout?.on('data', (piece: Buffer) => {
        output = (output + piece.toString()).slice(-OUTPUT_LENGTH_MAX);
        if (output.includes(READY)) resolve();
      });
      server.stderr?.on('data', (piece: Buffer) => (errors = (errors + piece.toString()).slice(-OUTPUT_LENGTH_MAX)));
      server.once('error', reject);
      server.once('close', () => reject(new CommandError(`Error starting the scratch server: ${errors.trim()}`, 2)));
    });
    const settings = { address: `http://${address}`, token, skipVerify: false, timeoutMs: TIMEOUT_MS, retriesMax: 0 };
    return await use(new ApiClient(settings));
  } finally {
    server.kill('SIGKILL');
  }
}
