import { parseUrl } from '@coffer/kernel';
import { hostList } from './host-list.ts';
import type { HostList } from './host-list.ts';
import { bareHost } from './host.ts';

export interface Proxy {
  readonly protocol: 'http:' | 'https:' | 'socks5:';
  readonly host: string;
  readonly port: number;
  /** Secret. */
  readonly credentials?: { readonly username: string; readonly password: string };
}

/** Decides which requests go through which proxy. */
export interface ProxySettings {
  /**
   * @returns undefined for a direct connection
   * @throws Error for a malformed proxy URL: such a request must not bypass the proxy
   */
  proxyFor(isSecure: boolean, host: string, port: number): Proxy | undefined;
  /** Hosts that the operator lets the proxy resolve even for requests that are kept from private addresses. */
  readonly isAllowedHost: HostList;
}

/** These mean another machine, or another machine's identity, when the proxy connects to them. */
const LOCAL_HOSTS = [
  'localhost,127.0.0.0/8,::1,0.0.0.0,::',
  // Link-local, which includes the metadata services of AWS, Azure and Google Cloud.
  '169.254.0.0/16,fe80::/10',
  'fd00:ec2::254,fd00:ec2::23,fd20:ce::254,metadata.google.internal,metadata.google.internal.',
].join();
let localHosts: HostList | undefined;

/** Whether a host is loopback or a cloud's metadata service. */
export const isNeverProxied: HostList = (host, port) => (localHosts ??= hostList(LOCAL_HOSTS))(host, port);

/** For traffic within the cluster and to metadata services. */
export const DIRECT: ProxySettings = { proxyFor: () => undefined, isAllowedHost: () => false };

/** Sends every request through one proxy, whatever `NO_PROXY` says. @param setting names the URL in errors */
export const fixedProxy = (url: string, setting: string): ProxySettings => ({
  ...DIRECT,
  proxyFor: () => parseProxy(url, setting),
});

/** Reads `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` as Go does: the lower-case name counts if the other is empty. */
export function proxyFromEnvironment(env: Readonly<Record<string, string | undefined>> = process.env): ProxySettings {
  const read = (name: string): string => (env[name] || env[name.toLowerCase()] || '').trim();
  const urls = { HTTP_PROXY: read('HTTP_PROXY'), HTTPS_PROXY: read('HTTPS_PROXY') };
  if (urls.HTTP_PROXY === '' && urls.HTTPS_PROXY === '') return DIRECT;
  const isExcluded = hostList(read('NO_PROXY'));
  return {
    proxyFor(isSecure, host, port) {
      const name = isSecure ? 'HTTPS_PROXY' : 'HTTP_PROXY';
      if (urls[name] === '' || isNeverProxied(host, port) || isExcluded(host, port)) return undefined;
      return parseProxy(urls[name], name);
    },
    isAllowedHost: hostList(env['COFFER_PROXY_ALLOWED_HOSTS'] ?? ''),
  };
}

const SCHEMES = new Map<string, Pick<Proxy, 'protocol' | 'port'>>([
  ['http:', { protocol: 'http:', port: 80 }],
  ['https:', { protocol: 'https:', port: 443 }],
  ['socks5:', { protocol: 'socks5:', port: 1080 }],
  ['socks5h:', { protocol: 'socks5:', port: 1080 }],
]);

/** The error does not quote the URL, which may hold a password. */
function parseProxy(text: string, setting: string): Proxy {
  const url = parseUrl(text.includes('://') ? text : `http://${text}`);
  const scheme = SCHEMES.get(url?.protocol ?? '');
  if (!url?.hostname || !scheme) {
    const message = `invalid proxy address in ${setting}: expected an http, https or socks5 URL, or host:port`;
    throw Object.assign(new Error(message), { code: 'ERR_INVALID_PROXY' });
  }
  const { unescape } = process.getBuiltinModule('node:querystring');
  const credentials = { username: unescape(url.username), password: unescape(url.password) };
  return {
    protocol: scheme.protocol,
    host: bareHost(url.hostname),
    port: Number(url.port) || scheme.port,
    ...(url.username === '' && url.password === '' ? {} : { credentials }),
  };
}
