import type { AgentOptions } from 'node:https';
import {
  HttpMethod,
  IsomorphicFetchHttpLibrary,
  KubeConfig,
  ServerConfiguration,
  createConfiguration,
  wrapHttpLibrary,
} from '@kubernetes/client-node';
import type {
  ApiConstructor,
  ApiType,
  Cluster,
  Configuration,
  RequestContext,
  ResponseContext,
} from '@kubernetes/client-node';
import { parseUrl } from '@coffer/kernel';
import { USER_AGENT, bareHost, hostAndPort, proxyFromEnvironment, withRetries } from '@coffer/outbound';
import { RETRIES_MAX, TIMEOUT_MS, isInCluster } from './api-address.ts';

/** Gives the official client the trust anchors, proxy settings and retries of all other outbound requests. */
export class OutboundKubeConfig extends KubeConfig {
  override makeApiClient<T extends ApiType>(Client: ApiConstructor<T>): T {
    return new Client(clientConfiguration(this));
  }

  override createDispatcherOptions(
    cluster: Cluster | null,
    agentOptions: AgentOptions,
  ): ReturnType<KubeConfig['createDispatcherOptions']> {
    const proxyUrl = cluster && (cluster.proxyUrl ?? proxyUrlFor(cluster.server));
    // Without any TLS option, the library would use Node's global dispatcher.
    const tls = { ...agentOptions, rejectUnauthorized: agentOptions.rejectUnauthorized ?? true };
    const options = super.createDispatcherOptions(proxyUrl ? { ...cluster, proxyUrl } : cluster, tls);
    if (options.type === 'none') return options;
    Object.assign(options.type === 'agent' ? options.connect : options.requestTls, { allowPartialTrustChain: true });
    return options;
  }
}

/** @throws Error for a malformed proxy variable */
function proxyUrlFor(server: string): string | undefined {
  const url = parseUrl(server);
  if (url?.protocol !== 'https:' || isInCluster(server, process.env)) return undefined;
  const proxy = proxyFromEnvironment().proxyFor(true, bareHost(url.hostname), Number(url.port) || 443);
  if (!proxy) return undefined;
  const { protocol, host, port, credentials } = proxy;
  const login = credentials && [credentials.username, credentials.password].map(encodeURIComponent).join(':');
  return `${protocol}//${login === undefined ? '' : `${login}@`}${hostAndPort(host, port)}`;
}

/** What the library's clients are constructed with. */
export const clientConfiguration = (config: KubeConfig, middleware: Configuration['middleware'] = []): Configuration =>
  createConfiguration({
    baseServer: new ServerConfiguration(config.getCurrentCluster()?.server ?? '', {}),
    authMethods: { default: config },
    httpApi: wrapHttpLibrary({ send }),
    middleware,
  });

async function send(request: RequestContext): Promise<ResponseContext> {
  const signal = request.getSignal() ?? AbortSignal.timeout(TIMEOUT_MS);
  request.setSignal(signal);
  request.setHeaderParam('User-Agent', USER_AGENT);
  let last: ResponseContext | undefined;
  const attempt = async () => {
    // An unread response would hold its connection.
    await last?.body.text();
    last = undefined;
    last = await new IsomorphicFetchHttpLibrary().send(request).toPromise();
    return { status: last.httpStatusCode, headers: last.headers, response: last };
  };
  const rateLimitOnly = request.getHttpMethod() !== HttpMethod.GET;
  const policy = { retriesMax: RETRIES_MAX, rateLimitOnly, timeoutMs: TIMEOUT_MS, signal };
  return (await withRetries(attempt, policy)).response;
}
