import { createHmac, createSecretKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { coreContext } from '@coffer/core-authorizer';
import type { Sent, request } from '@coffer/plugin-protocol';
import type { Connection, Headers, JsonObject, MountContext, RequestContext } from '@coffer/sdk';

export type PluginRequest = Sent<typeof request>;

/** What every request to a plugin has. @param path below the mount */
export const bareRequest = (
  mount: MountContext,
  operation: string,
  path: string,
  data?: JsonObject,
): PluginRequest => ({
  operation,
  path,
  data: data && Object.keys(data).length > 0 ? JSON.stringify(data) : 'null',
  mountPoint: mount.path(),
  mountType: mount.type,
  mountAccessor: mount.accessor,
  // Plugins read its fields without looking whether it is there.
  connection: {},
});

/** A client's request. The pipeline has removed the token, and the headers that the mount does not pass through. */
export function clientRequest(mount: MountContext, operation: string, context: RequestContext): PluginRequest {
  const { request, relativePath, caller } = context;
  const { token } = coreContext(context);
  const { wrapTtlSeconds, wrapFormat } = request;
  return {
    ...bareRequest(mount, operation, relativePath, request.data),
    id: request.id,
    headers: headersOf(request.headers),
    connection: connectionOf(request.connection),
    wrapping: wrapTtlSeconds === undefined ? undefined : { ttlSeconds: wrapTtlSeconds, format: wrapFormat },
    unauthenticated: !caller,
    clientToken: token && tokenHash(mount, token.saltedId),
    clientTokenAccessor: caller?.accessor,
    clientTokenRemainingUses: caller?.numUses,
    displayName: caller?.displayName,
    entityId: caller?.entityId,
  };
}

const tokenKeys = new WeakMap<MountContext, KeyObject>();

/** By it a plugin can tell tokens apart. It is another one at each mount, and no credential. */
function tokenHash(mount: MountContext, saltedId: string): string {
  let key = tokenKeys.get(mount);
  if (!key) tokenKeys.set(mount, (key = createSecretKey(mount.derive('client-token', 32))));
  return createHmac('sha256', key).update(saltedId).digest('hex');
}

/** Plugins look headers up in Go's spelling: `X-Request-Id`. */
function headersOf(headers: Headers): PluginRequest['headers'] {
  const pairs = Object.entries(headers).map(([name, value = []]) => [
    name.replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase()),
    { values: [value].flat() },
  ]);
  return Object.fromEntries(pairs) as PluginRequest['headers'];
}

function connectionOf({ remoteAddress, remotePort, clientCertificates }: Connection): PluginRequest['connection'] {
  const certificates = clientCertificates?.map((base64) => ({ der: Buffer.from(base64, 'base64') }));
  return { remoteAddress, remotePort, tls: certificates && { handshakeComplete: true, peerChain: { certificates } } };
}
