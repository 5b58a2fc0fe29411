import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { sleep, traced, within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { BROKER, CONTROLLER, MULTIPLEXING, RpcClient, RpcError, STDIO } from '@coffer/plugin-protocol';
import { handshakeEnvironment, newTlsIdentity, parseHandshake } from '@coffer/plugin-protocol';
import type { Protocol, RpcServer, Sent, TlsIdentity, TlsPeers } from '@coffer/plugin-protocol';
import type { Program } from '../catalog.ts';
import { Child } from './child.ts';
import type { ProcessDeps } from './host-deps.ts';
import { PluginFile } from './plugin-file.ts';
import { PluginLog, readLines } from './plugin-log.ts';

const HANDSHAKE_MS_MAX = 10_000;
/** From `Shutdown` to `SIGKILL`. */
const SHUTDOWN_MS_MAX = 2000;
/** The path of a Unix socket has about 104 bytes, and the SDK's file names take 17 of them. */
const DIRECTORY_BYTES_MAX = 85;

/** The process ended during a call, which may or may not have taken effect. */
export class PluginExited extends Error {
  override readonly name = 'PluginExited';
}

export interface Launch {
  readonly protocol: Protocol;
  readonly name: string;
  readonly program: Program;
  /** Kills a process that is still starting. */
  readonly signal: AbortSignal;
}

interface Started {
  readonly child: Child;
  readonly directory: string;
  readonly socket: string;
  readonly tls: TlsPeers;
}

/** A running plugin, and the connection to it. */
export class PluginProcess {
  /** Resolves when the process has exited and its directory is gone. Never rejects. */
  readonly exited: Promise<void>;
  readonly #started: Started;
  readonly #client: RpcClient;
  readonly #clock: Clock;
  readonly #log: Log;
  #broker: { write(socket: Sent<typeof BROKER.StartStream.request>): unknown } | undefined;
  #lastBrokerId = 0;
  #isMultiplexed = false;
  #state: 'running' | 'stopping' | 'exited' = 'running';

  private constructor(started: Started, clock: Clock, log: Log) {
    const { child, directory, socket, tls } = started;
    this.#started = started;
    this.#clock = clock;
    this.#log = log;
    this.#client = new RpcClient(socket, tls);
    this.exited = child.exited.then((how) => {
      if (this.#state === 'running') log.error('plugin process ended unexpectedly', { pid: child.pid, how });
      this.#state = 'exited';
      this.#client.close();
      return removeDirectory(directory, log);
    });
    this.#client
      .read(STDIO.StreamStdio, {})
      .on('error', (error) => this.#streamEnded(error))
      .resume();
  }

  /** @throws Error that says why it did not start; no process is left then */
  static async start(deps: ProcessDeps, launch: Launch): Promise<PluginProcess> {
    const log = deps.log.named(launch.name);
    const plugin = new PluginProcess(await spawnPlugin({ ...deps, log }, launch), deps.clock, log);
    try {
      const late = new Error(`it did not respond within ${String(HANDSHAKE_MS_MAX / 1000)} s`);
      plugin.#isMultiplexed = await within(deps.clock, HANDSHAKE_MS_MAX, late, (limit) =>
        plugin.#asksMultiplexing(AbortSignal.any([limit, launch.signal])),
      );
    } catch (error) {
      await plugin.stop();
      throw error;
    }
    log.info('plugin process started', { pid: plugin.#started.child.pid, sha256: launch.program.sha256 });
    return plugin;
  }

  async #asksMultiplexing(signal: AbortSignal): Promise<boolean> {
    try {
      return (await this.#client.call(MULTIPLEXING.MultiplexingSupport, {}, { signal })).supported;
    } catch (error) {
      if (error instanceof RpcError && error.isUnimplemented) return false;
      throw error;
    }
  }

  /** Whether it can serve several mounts or connections. */
  get isMultiplexed(): boolean {
    return this.#isMultiplexed;
  }

  get isRunning(): boolean {
    return this.#state === 'running';
  }

  /** @throws PluginExited; RpcError; the reason of the signal */
  readonly call: RpcClient['call'] = async (method, value, options) => {
    if (this.#state === 'exited') throw new PluginExited('the plugin process has exited');
    try {
      return await traced(`plugin ${method.path}`, () => this.#client.call(method, value, options));
    } catch (error) {
      if (!(error instanceof RpcError) || !error.isUnavailable) throw error;
      // Awaited, so that the caller's next request finds the process gone and starts another.
      this.#started.child.kill();
      await this.exited;
      throw new PluginExited('the plugin process exited during the call', { cause: error });
    }
  };

  /** Opens the socket of a mount, and announces it to the plugin. @returns the number that `Setup` needs */
  async offer(server: RpcServer): Promise<{ readonly brokerId: number; readonly socket: string }> {
    const brokerId = ++this.#lastBrokerId;
    const socket = join(this.#started.directory, `host${String(brokerId)}`);
    await server.listen(socket, this.#started.tls);
    if (!this.isRunning) throw new PluginExited('the plugin process has exited');
    this.#broker ??= this.#client
      .stream(BROKER.StartStream)
      .on('error', (error) => this.#streamEnded(error))
      .resume();
    this.#broker.write({ brokerId, network: 'unix', address: socket });
    return { brokerId, socket };
  }

  /** Streams end with the process, whose end is logged. */
  #streamEnded(error: Error): void {
    this.#log.trace('a stream to the plugin ended', { reason: error.message });
  }

  /** Never rejects. */
  async stop(): Promise<void> {
    if (this.isRunning) {
      this.#state = 'stopping';
      const late = new Error('the plugin did not shut down');
      await within(this.#clock, SHUTDOWN_MS_MAX, late, (signal) =>
        this.#client.call(CONTROLLER.Shutdown, {}, { signal }),
      )
        // It exits before it responds.
        .catch((error: unknown) => this.#streamEnded(error as Error));
      this.#started.child.kill();
    }
    await this.exited;
  }
}

async function spawnPlugin(deps: ProcessDeps, launch: Launch): Promise<Started> {
  const { settings, clock, random, log } = deps;
  const { protocol, program, signal } = launch;
  const file = await PluginFile.open(settings, program.command);
  let directory: string | undefined;
  let child: Child | undefined;
  try {
    await file.verify(program.sha256);
    directory = await mkdtemp(join(settings.temporaryDirectory ?? tmpdir(), 'coffer-plugin-'));
    if (Buffer.byteLength(directory) > DIRECTORY_BYTES_MAX)
      throw new Error('the path of the temporary directory is too long for a socket: set a shorter plugin_tmpdir');
    const own = newTlsIdentity(clock, random);
    // Older SDKs put their socket into TMPDIR.
    const env = {
      TMPDIR: directory,
      ...environmentOf(program),
      ...handshakeEnvironment(protocol, own.certificate, directory),
    };
    signal.throwIfAborted();
    child = new Child(file, { args: program.args, env, directory });
    const [started] = await Promise.all([handshake(deps, launch, child, directory, own), file.checkUnchanged()]);
    return started;
  } catch (error) {
    child?.kill();
    await child?.exited;
    if (directory !== undefined) await removeDirectory(directory, log);
    throw error;
  } finally {
    await file.handle.close();
  }
}

async function handshake(
  { clock, log }: ProcessDeps,
  { protocol, signal }: Launch,
  child: Child,
  directory: string,
  own: TlsIdentity,
): Promise<Started> {
  const output = new PluginLog(log, clock);
  readLines(child.stderr, (line) => output.write(line));
  const { promise: firstLine, resolve, reject } = Promise.withResolvers<string>();
  readLines(child.stdout, resolve);
  void child.exited.then((how) => reject(new Error(`it ${how} before its handshake; the server's log has its output`)));
  sleep(clock, HANDSHAKE_MS_MAX, signal).then(
    () => reject(new Error(`it sent no handshake within ${String(HANDSHAKE_MS_MAX / 1000)} s`)),
    reject,
  );
  const { socket, certificate } = parseHandshake(protocol, await firstLine);
  if (dirname(socket) !== directory) throw new Error('its socket is outside of the directory that it was given');
  return { child, directory, socket, tls: { own, peerCertificate: certificate } };
}

const environmentOf = ({ env }: Program): Record<string, string> =>
  Object.fromEntries(env.map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]));

const removeDirectory = (directory: string, log: Log): Promise<void> =>
  rm(directory, { recursive: true, force: true }).catch((error: unknown) =>
    log.warn('could not remove the socket directory of a plugin', { directory, error }),
  );
