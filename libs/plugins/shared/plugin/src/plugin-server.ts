import { messageOf } from '@coffer/kernel';
import {
  BACKEND,
  BACKEND_TYPES,
  BROKER,
  CONTROLLER,
  HEALTH,
  MULTIPLEXING,
  MULTIPLEX_KEY,
} from '@coffer/plugin-protocol';
import { RpcClient, RpcServer, SERVING, VERSION } from '@coffer/plugin-protocol';
import type { Handlers, Received, ServedCall, TlsPeers } from '@coffer/plugin-protocol';
import { RequestError } from '@coffer/sdk';
import { PluginBackend } from './plugin-backend.ts';
import type { Host, MountSetup, WireRequest } from './plugin.ts';

/** How long `Setup` waits for the address of the mount's socket, which comes on another stream. */
const SOCKET_MS_MAX = 20_000;

/** What servers add to the options of a mount. */
const ADDED_OPTIONS = ['plugin_name', 'plugin_type', 'plugin_version', 'plugin_tier'];

type Metadata = Parameters<Handlers<typeof BACKEND>['Type']>[1];

interface Mounted {
  readonly backend: PluginBackend;
  readonly client: RpcClient;
}

export interface ServerDeps extends Pick<MountSetup, 'plugin' | 'clock' | 'random' | 'log'> {
  readonly tls: TlsPeers;
  /** Ends the process. */
  readonly exit: () => void;
}

/** The gRPC services of a plugin. One process serves all its mounts. */
export class PluginServer {
  readonly #deps: ServerDeps;
  readonly #server = new RpcServer();
  readonly #mounts = new Map<string, Mounted>();
  readonly #sockets = new Map<number, PromiseWithResolvers<string>>();

  constructor(deps: ServerDeps) {
    const { plugin, exit } = deps;
    this.#deps = deps;
    const server = this.#server;
    server.add(HEALTH, { Check: () => ({ status: SERVING }) });
    server.add(MULTIPLEXING, { MultiplexingSupport: () => ({ supported: true }) });
    server.add(VERSION, { Version: () => ({ version: plugin.version }) });
    server.add(CONTROLLER, { Shutdown: () => (exit(), {}) });
    // The stream lasts as long as the server, and Vault leaves its plugins running when it is killed.
    server.addStream(BROKER.StartStream, ({ brokerId, address }) => this.#socket(brokerId).resolve(address), exit);
    server.add(BACKEND, {
      Setup: (setup, metadata) =>
        this.#setUp(idOf(metadata), setup).then(
          () => ({}),
          (error: unknown) => ({ error: messageOf(error) }),
        ),
      Type: () => ({ type: BACKEND_TYPES[plugin.kind] }),
      SpecialPaths: (_, metadata) => ({ paths: this.#backend(metadata).specialPaths }),
      Initialize: async (_, metadata) => (await this.#backend(metadata).initialize(), {}),
      HandleExistenceCheck: ({ request }, metadata, call) =>
        whileAsked(call, (signal) => this.#backend(metadata).exists(required(request), signal)),
      HandleRequest: ({ request }, metadata, call) =>
        whileAsked(call, (signal) => this.#backend(metadata).handle(required(request), signal)),
      InvalidateKey: ({ key }, metadata) => (this.#backend(metadata).invalidate(key), {}),
      Cleanup: async (_, metadata) => (await this.#cleanUp(idOf(metadata)), {}),
    });
  }

  /** @throws Error where the socket cannot be created */
  listen(socket: string): Promise<void> {
    return this.#server.listen(socket, this.#deps.tls);
  }

  #socket(brokerId: number): PromiseWithResolvers<string> {
    let socket = this.#sockets.get(brokerId);
    if (!socket) this.#sockets.set(brokerId, (socket = Promise.withResolvers()));
    return socket;
  }

  async #setUp(id: string, { brokerId, config, backendUuid }: Received<typeof BACKEND.Setup.request>): Promise<void> {
    const { clock, tls } = this.#deps;
    const { promise, reject } = this.#socket(brokerId);
    const cancel = clock.after(SOCKET_MS_MAX, () =>
      reject(new Error("the server did not announce the mount's socket")),
    );
    const socket = await promise.finally(() => {
      cancel();
      this.#sockets.delete(brokerId);
    });
    await this.#cleanUp(id);
    const client = new RpcClient(socket, tls);
    // No call is given up: a write that is still under way must not land after later ones.
    const host: Host = (method, value) => client.call(method, value, { signal: new AbortController().signal });
    const options = Object.fromEntries(Object.entries(config).filter(([name]) => !ADDED_OPTIONS.includes(name)));
    try {
      const setup = { ...this.#deps, name: config.plugin_name ?? '', uuid: backendUuid, options, host };
      this.#mounts.set(id, { backend: new PluginBackend(setup), client });
    } catch (error) {
      client.close();
      throw error;
    }
  }

  async #cleanUp(id: string): Promise<void> {
    const mounted = this.#mounts.get(id);
    this.#mounts.delete(id);
    await mounted?.backend.close();
    mounted?.client.close();
  }

  #backend(metadata: Metadata): PluginBackend {
    const mounted = this.#mounts.get(idOf(metadata));
    if (!mounted) throw new Error('the mount has not been set up in this process');
    return mounted.backend;
  }
}

const idOf = (metadata: Metadata): string => String(metadata.get(MULTIPLEX_KEY)[0] ?? '');

function required(request: WireRequest | undefined): WireRequest {
  if (!request) throw new Error('the call has no request');
  return request;
}

/** The signal is aborted if the server cancels the call before `work` has ended. */
async function whileAsked<T>(call: ServedCall, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  let isOver = false;
  call.once('cancelled', () => isOver || controller.abort(new RequestError('gateway-timeout')));
  try {
    return await work(controller.signal);
  } finally {
    isOver = true;
  }
}
