import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { Socket, TcpNetConnectOpts } from 'node:net';
import { hostAndPort } from './host.ts';
import type { Proxy } from './proxy-settings.ts';
import { applySystemCa } from './system-ca.ts';
import { tlsClientOptions } from './tls-client.ts';
import type { TlsClientSettings } from './tls-client.ts';
import { USER_AGENT } from './user-agent.ts';

/** How the connection to a proxy is made. */
export interface ProxyDialer {
  readonly connect: (options: TcpNetConnectOpts) => Socket;
  readonly caPem: TlsClientSettings['caPem'];
}

/** The `Proxy-Authorization` header, if the proxy's URL has credentials. */
export function proxyHeaders({ credentials }: Proxy): Record<string, string> {
  if (!credentials) return {};
  const encoded = Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64');
  return { 'Proxy-Authorization': `Basic ${encoded}` };
}

/** Connects to the proxy itself, which may be at a private address. @throws Error that names the proxy */
export function connectToProxy(proxy: Proxy, dialer: ProxyDialer, signal: AbortSignal): Promise<Socket> {
  return namingProxy(proxy, async () => {
    const { host, port } = proxy;
    const plain = dialer.connect({ host, port, noDelay: true });
    signal.addEventListener('abort', () => plain.destroy(), { once: true });
    await once(plain, 'connect', { signal });
    if (proxy.protocol !== 'https:') return plain;
    const tls = process.getBuiltinModule('node:tls');
    applySystemCa();
    const caPem = dialer.caPem && tls.getCACertificates().concat(dialer.caPem);
    const secure = tls.connect({ ...tlsClientOptions({ host, caPem }), socket: plain });
    await once(secure, 'secureConnect', { signal });
    return secure;
  });
}

/** Opens a TCP connection to a target through a proxy. @throws Error that names the proxy, but not its credentials */
export async function openTunnel(
  proxy: Proxy,
  target: { readonly host: string; readonly port: number },
  dialer: ProxyDialer,
  signal: AbortSignal,
): Promise<Socket> {
  const socket = await connectToProxy(proxy, dialer, signal);
  try {
    await namingProxy(proxy, () =>
      proxy.protocol === 'socks5:'
        ? socksConnect(socket, proxy, target)
        : httpConnect(socket, proxy, hostAndPort(target.host, target.port)),
    );
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

async function httpConnect(socket: Socket, proxy: Proxy, authority: string): Promise<void> {
  const headers = { Host: authority, 'User-Agent': USER_AGENT, Connection: 'keep-alive', ...proxyHeaders(proxy) };
  const sent = request({ method: 'CONNECT', path: authority, headers, createConnection: () => socket }).end();
  const [{ statusCode = 0, statusMessage = '' }, , head] = (await once(sent, 'connect')) as [
    IncomingMessage,
    Socket,
    Buffer,
  ];
  if (statusCode < 200 || statusCode > 299)
    throw new Error(`CONNECT ${authority} failed with status ${String(statusCode)} ${statusMessage}`.trim());
  if (head.length > 0) socket.unshift(head);
}

async function socksConnect(socket: Socket, proxy: Proxy, destination: { host: string; port: number }): Promise<void> {
  // The bundle gives a CommonJS module that is imported late a default export alone.
  const { SocksClient } = (await import('socks')).default;
  const { host, port, credentials } = proxy;
  const login = credentials ? { userId: credentials.username, password: credentials.password } : {};
  await SocksClient.createConnection({
    command: 'connect',
    proxy: { type: 5, host, port, ...login },
    destination,
    existing_socket: socket,
  }).catch((error: unknown) => {
    // The library's errors carry its options, and with them the password.
    throw new Error((error as Error).message);
  });
}

async function namingProxy<T>(proxy: Proxy, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    // Node reports the failures of a host's addresses in one error without a message.
    const { message, code } =
      (error as { errors?: NodeJS.ErrnoException[] }).errors?.[0] ?? (error as Error & { code?: string });
    throw Object.assign(new Error(`proxy ${hostAndPort(proxy.host, proxy.port)}: ${message}`, { cause: error }), {
      code,
      syscall: 'proxyconnect',
    });
  }
}
