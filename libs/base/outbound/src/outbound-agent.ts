import * as http from 'node:http';
import type { AgentOptions } from 'node:https';
import { connect, isIP } from 'node:net';
import type { LookupFunction, Socket, TcpNetConnectOpts } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext, SecureContextOptions, TLSSocket } from 'node:tls';
import { hostAndPort } from './host.ts';
import { PendingSocket } from './pending-socket.ts';
import { isNeverProxied, proxyFromEnvironment } from './proxy-settings.ts';
import type { Proxy, ProxySettings } from './proxy-settings.ts';
import { connectToProxy, openTunnel, proxyHeaders } from './proxy-tunnel.ts';
import type { ProxyDialer } from './proxy-tunnel.ts';
import { applySystemCa } from './system-ca.ts';
import type { TlsClientSettings } from './tls-client.ts';

/** Node's agent options, into which those of `tlsClientOptions` are spread, and these. */
export interface OutboundAgentOptions extends Omit<AgentOptions, 'lookup' | 'proxyEnv'> {
  /** Default: the process's environment. */
  readonly proxy?: ProxySettings | undefined;
  /** Trust anchors for an `https://` proxy, beside the system's CAs. */
  readonly proxyCaPem?: TlsClientSettings['caPem'];
  /**
   * Restricts the targets: it resolves every host, IP literals included, and the connection goes to an address that it
   * returned. A proxy is asked for that address, not for the name, which it might resolve differently.
   */
  readonly lookup?: LookupFunction | undefined;
  /** Opens each TCP connection, to a target or to a proxy. For HTTPS it needs `belowTls`. Default: `net.connect`. */
  readonly connect?: (options: TcpNetConnectOpts) => Socket;
  /** Puts a stream between the connection and TLS. */
  readonly belowTls?: (plain: Socket, secure: () => TLSSocket) => Duplex;
}

/** What Node gives an agent for each request. */
interface Target extends TcpNetConnectOpts, Pick<SecureContextOptions, 'ca'> {
  readonly host: string;
  readonly socketPath?: string;
  /** Set where the request is addressed to the proxy, with an absolute URL. */
  readonly forwardedBy?: Proxy;
}

/** The methods that Node calls on an agent; its types leave some out. */
interface AgentHooks {
  addRequest(request: http.ClientRequest, target: Target): void;
  getName(target: Target): string;
  createConnection(target: Target & { socket?: Duplex; secureContext?: SecureContext }): Duplex;
}

/**
 * An agent for `http.request` or `https.request` that honors the proxy settings. HTTPS goes through a `CONNECT`
 * tunnel. Plain HTTP is sent to the proxy with an absolute URL, since most proxies allow tunnels to port 443 only.
 */
export function outboundAgent(protocol: 'http:' | 'https:', options: OutboundAgentOptions = {}): http.Agent {
  const { proxy = proxyFromEnvironment(), proxyCaPem, lookup, connect: dial = connect, belowTls, ...rest } = options;
  const isSecure = protocol === 'https:';
  const router = new Router(isSecure, proxy, lookup, { connect: dial, caPem: proxyCaPem });
  // A subclass of `https.Agent` would load TLS at every start of the CLI.
  const agent = isSecure
    ? new (process.getBuiltinModule('node:https').Agent)({ allowPartialTrustChain: true, ...rest })
    : new http.Agent(rest);
  const hooks = agent as unknown as AgentHooks;
  const base = Object.getPrototypeOf(agent) as AgentHooks;
  if (isSecure) {
    const contextFor = sharedContext((target) => base.getName.call(agent, target));
    hooks.createConnection = (requested) => {
      const target = { ...requested, secureContext: contextFor(requested) };
      // Node cannot put TLS on a socket that is still trying the addresses of its host.
      if (!belowTls && router.isDirect(target))
        return base.createConnection.call(agent, lookup ? { ...target, lookup } : target);
      const plain = router.open(target);
      const socket = belowTls?.(plain, () => secure) ?? plain;
      const secure = base.createConnection.call(agent, { ...target, socket }) as TLSSocket;
      // TLS over a stream has no handle of its own, and an idle connection must not keep the process alive.
      secure.ref = () => (plain.ref(), secure);
      secure.unref = () => (plain.unref(), secure);
      return secure;
    };
  } else {
    hooks.createConnection = (target) => router.open(target);
    hooks.getName = (target) => base.getName.call(agent, target) + (target.forwardedBy ? ':forwarded' : '');
    hooks.addRequest = (request, target) => base.addRequest.call(agent, request, router.forward(request, target));
  }
  return agent;
}

/**
 * Returns a function that gives connections with the same TLS options the same context. Node would create one for each
 * connection, which parses all trust anchors and keys again.
 *
 * @param nameOf the agent's name for a target, which contains its TLS options
 */
function sharedContext(nameOf: (target: Target) => string): (target: Target) => SecureContext {
  let last: { readonly name: string; readonly context: SecureContext } | undefined;
  return (target) => {
    const name = nameOf(target);
    if (last?.name === name) return last.context;
    if (!target.ca) applySystemCa();
    last = { name, context: process.getBuiltinModule('node:tls').createSecureContext(target) };
    return last.context;
  };
}

class Router {
  readonly #isSecure: boolean;
  readonly #settings: ProxySettings;
  readonly #lookup: LookupFunction | undefined;
  readonly #dialer: ProxyDialer;

  constructor(isSecure: boolean, settings: ProxySettings, lookup: LookupFunction | undefined, dialer: ProxyDialer) {
    this.#isSecure = isSecure;
    this.#settings = settings;
    this.#lookup = lookup;
    this.#dialer = dialer;
  }

  /** Addresses a plain HTTP request to its proxy. Guarded requests and WebSockets are left to a tunnel. */
  forward(request: http.ClientRequest, target: Target): Target {
    const proxy = this.#proxyFor(target);
    if (!proxy || proxy instanceof Error || proxy.protocol === 'socks5:') return target;
    if (request.headersSent || request.hasHeader('upgrade') || this.#guardFor(target)) return target;
    request.path = `http://${hostAndPort(target.host, Number(target.port)).replace(/:80$/, '')}${request.path}`;
    for (const [name, value] of Object.entries(proxyHeaders(proxy))) request.setHeader(name, value);
    return { ...target, forwardedBy: proxy };
  }

  /** Whether Node can connect by itself. It does not pass IP literals to `lookup`, so those are checked here first. */
  isDirect(target: Target): boolean {
    return !this.#proxyFor(target) && !(this.#lookup && isIP(target.host) !== 0);
  }

  /** The connection that carries a request, or its TLS. Failures are emitted by the socket. */
  open(target: Target): Socket {
    const { host, forwardedBy } = target;
    if (this.isDirect(target)) return this.#direct(target);
    const proxy = this.#proxyFor(target);
    const socket = new PendingSocket(async (signal) => {
      if (proxy instanceof Error) throw proxy;
      if (forwardedBy) return connectToProxy(forwardedBy, this.#dialer, signal);
      const guard = proxy ? this.#guardFor(target) : this.#lookup;
      const port = Number(target.port);
      const address = guard ? await resolve(guard, host) : host;
      signal.throwIfAborted();
      if (!proxy || (guard && isNeverProxied(address, port))) return this.#direct(target);
      return openTunnel(proxy, { host: address, port }, this.#dialer, signal);
    });
    return socket as Duplex as Socket;
  }

  #direct(target: Target): Socket {
    return this.#dialer.connect(this.#lookup ? { ...target, lookup: this.#lookup } : target);
  }

  /** An error is returned, not thrown: Node does not catch it for a request that had to wait for a connection. */
  #proxyFor({ host, port, socketPath }: Target): Proxy | Error | undefined {
    try {
      return socketPath ? undefined : this.#settings.proxyFor(this.#isSecure, host, Number(port));
    } catch (error) {
      return error as Error;
    }
  }

  #guardFor({ host, port }: Target): LookupFunction | undefined {
    return this.#settings.isAllowedHost(host, Number(port)) ? undefined : this.#lookup;
  }
}

const resolve = (lookup: LookupFunction, host: string): Promise<string> =>
  new Promise((found, fail) => {
    lookup(host, {}, (error, address) => (error ? fail(error) : found(address as string)));
  });
