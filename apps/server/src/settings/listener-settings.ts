import { hostname } from 'node:os';
import { optional } from '@coffer/config';
import type { ListenerConfig, ServerConfig } from '@coffer/config';
import { ResponseHeaders } from '@coffer/gateway';
import { DEFAULT_JSON_LIMITS } from '@coffer/sdk';
import { RenewableTls, certificateFindings } from './listener-tls.ts';
import { splitAddress } from './server-flags.ts';
import { BODY_BYTES_MAX, BODY_TIMEOUT_MS, REQUEST_DURATION_MS } from './settings.ts';
import type { ListenerSettings, StorageSettings } from './settings.ts';

/**
 * The largest body whose contents may fit into an entry: as escapes (`\ud83d\ude00`), JSON takes three times as many
 * bytes. A larger one would be read, sent on and encrypted before it is refused, and hold up others for seconds.
 */
const bodyBytesOf = (entryBytesMax: number): number => 3 * entryBytesMax + 64 * 1024;

/** One listener, ready to be opened. @throws ConfigError for certificates that cannot be used */
export function listenerSettings(
  listener: ListenerConfig,
  config: ServerConfig,
  storage: StorageSettings,
): ListenerSettings {
  const { tls, socket, jsonDepthMax: depthMax, jsonSizes: sizes } = listener;
  const storableBytesMax = storage.kind === 'raft' ? bodyBytesOf(storage.entryBytesMax) : Number.POSITIVE_INFINITY;
  const certificate = tls && new RenewableTls(listener.address, tls);
  const responseHeaders = responseHeadersOf(listener, config, storage);
  const bytesMax = listener.requestBytesMax ?? BODY_BYTES_MAX;
  const durationSeconds = listener.requestDurationSecondsMax ?? config.maxRequestDurationSeconds;
  return {
    listener: {
      ...(socket ? { host: '', port: 0, socket } : splitAddress(listener.address)),
      headerTimeoutMs: (listener.readHeaderTimeoutSeconds ?? 10) * 1000,
      writeTimeoutMs: (listener.writeTimeoutSeconds ?? 0) * 1000,
      idleTimeoutMs: (listener.idleTimeoutSeconds ?? 300) * 1000,
      ...(certificate ? { tls: certificate.used, reloadTls: () => certificate.renew() } : {}),
      ...(listener.proxyProtocol ? { proxyProtocol: listener.proxyProtocol } : {}),
      ...(responseHeaders ? { responseHeaders } : {}),
    },
    handler: {
      bodyBytesMax: Math.min(storableBytesMax, bytesMax <= 0 ? Number.POSITIVE_INFINITY : bytesMax),
      bodyTimeoutMs: listener.readTimeoutSeconds === undefined ? BODY_TIMEOUT_MS : listener.readTimeoutSeconds * 1000,
      requestDurationMsMax: durationSeconds ? durationSeconds * 1000 : REQUEST_DURATION_MS,
      ...(listener.forwardedFor ? { forwardedFor: listener.forwardedFor } : {}),
      ...optional('opens', listener.opens),
      ...optional('redacts', listener.redacts),
      ...optional('chrootNamespace', listener.chrootNamespace),
      ...optional('tokenBytesMax', listener.tokenBytesMax),
      ...optional('hidesReplicationStatus', listener.hidesReplicationStatus),
      ...(tls?.clientCertificates === 'never' ? { asksForCertificates: false } : {}),
      ...(tls?.clientCertificates === 'required' ? { verifiesCertificates: true } : {}),
      ...(responseHeaders ? { responseHeaders } : {}),
      ...(depthMax === undefined && !sizes
        ? {}
        : { jsonLimits: { ...DEFAULT_JSON_LIMITS, ...optional('depthMax', depthMax), ...optional('sizes', sizes) } }),
    },
    ...optional('closes', listener.closes),
    ...(certificate && {
      certificateEndMs: () => certificate.endMs(),
      isCertificateOutdated: () => certificate.isOutdated(),
    }),
    certificates: () => (tls ? certificateFindings(listener.address, tls) : []),
  };
}

/** The listener's own headers, and those that name the node. */
function responseHeadersOf(
  { responseHeaders: own }: ListenerConfig,
  { sendsHostname, sendsNodeId }: ServerConfig,
  storage: StorageSettings,
): ResponseHeaders | undefined {
  if (!own && !sendsHostname && !sendsNodeId) return undefined;
  const ofNode = {
    ...(sendsHostname ? { 'x-vault-hostname': hostname() } : {}),
    ...(sendsNodeId && storage.kind === 'raft' ? { 'x-vault-raft-node-id': storage.nodeId } : {}),
  };
  return new ResponseHeaders({ ...own, default: { ...own?.default, ...ofNode } });
}
