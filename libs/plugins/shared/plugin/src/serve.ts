import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AssertionFailure, messageOf, systemClock as clock, systemRandom as random } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { formatHandshake, newTlsIdentity, readHostOffer } from '@coffer/plugin-protocol';
import { pluginLog } from './plugin-log.ts';
import { PluginServer } from './plugin-server.ts';
import type { Plugin } from './plugin.ts';

/**
 * Serves an engine to the server that started this process, until that server ends it or is gone. A process that no
 * server started says so, and exits with code 1.
 *
 * @example
 *     serve({ kind: 'secret', type: new CounterEngine(), version: 'v1.0.0' });
 */
export function serve<E>(plugin: Plugin<E>): void {
  // What `create` makes is what the handlers of the same type get.
  listen(plugin as unknown as Plugin).catch((error: unknown) => {
    process.stderr.write(`${messageOf(error)}\n`);
    process.exit(1);
  });
}

async function listen(plugin: Plugin): Promise<void> {
  const { hostCertificate, socketDirectory } = readHostOffer(process.env);
  const log = pluginLog((line) => process.stderr.write(line), clock);
  guardProcess(log);
  const directory = socketDirectory ?? (await mkdtemp(join(tmpdir(), 'plugin-')));
  const socket = join(directory, `plugin${random.base62(10)}`);
  process.once('exit', () => rmSync(socketDirectory ? socket : directory, { recursive: true, force: true }));
  const own = newTlsIdentity(clock, random);
  const tls = { own, peerCertificate: hostCertificate };
  await new PluginServer({ plugin, clock, random, log, tls, exit: () => process.exit(0) }).listen(socket);
  process.stdout.write(`${formatHandshake({ socket, certificate: own.certificate })}\n`);
}

function guardProcess(log: Log): void {
  // Ctrl-C in a terminal also reaches Vault's plugins, which it still needs in order to shut down.
  process.on('SIGINT', () => log.debug('ignoring SIGINT'));
  // Without a listener, this signal opens a debugger to every user of the machine.
  process.on('SIGUSR1', () => log.debug('ignoring SIGUSR1'));
  // The server is gone. Logging the failure would fail again.
  process.stderr.on('error', () => process.exit(1));
  // As in the server: a stray error of a client library does not fail all mounts, but a broken rule does.
  process.on('uncaughtException', (error) => {
    log.error('uncaught error', { error });
    if (error instanceof AssertionFailure) process.exit(1);
  });
}
