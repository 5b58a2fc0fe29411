import { BACKEND } from '@coffer/plugin-protocol';
import type { Received, Sent, secret } from '@coffer/plugin-protocol';
import { badRequest, defineIntent, defineSecretType } from '@coffer/sdk';
import type { JsonObject, SecretGrant } from '@coffer/sdk';
import { replyOf } from './plugin-errors.ts';
import type { Reply } from './plugin-errors.ts';
import type { PluginMount } from './plugin-mount.ts';
import { bareRequest } from './plugin-request.ts';

/** What a lease keeps. The plugin's own secret type is within `internalData`. */
interface Kept {
  /** JSON, as the plugin sent it. */
  readonly internalData: string;
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly renewable: boolean;
  readonly issuedMs: number;
}

/** A secret that a plugin has issued. */
export interface Issued {
  readonly kept: Kept;
  /** Of the request, below the mount. */
  readonly path: string;
  readonly data: JsonObject;
}

export const keptOf = ({ lease, internalData }: Received<typeof secret>, issuedMs: number): Kept => ({
  issuedMs,
  internalData: internalData || 'null',
  ttlSeconds: Math.max(0, lease?.ttlSeconds ?? 0),
  maxTtlSeconds: Math.max(0, lease?.maxTtlSeconds ?? 0),
  renewable: lease?.renewable ?? false,
});

function send(
  mount: PluginMount,
  operation: 'renew' | 'revoke',
  { kept: { internalData, ...lease }, path, data }: Issued,
  more: Sent<typeof secret>['lease'],
  signal: AbortSignal,
): Promise<Reply | undefined> {
  const request = {
    ...bareRequest(mount.context, operation, path, data),
    secret: { internalData, lease: { ...lease, ...more } },
  };
  return mount.use(async (backend) => replyOf(await backend.call(BACKEND.HandleRequest, { request }, signal)));
}

export const pluginSecret = defineSecretType('plugin', {
  async renew(mount: PluginMount, kept: Kept, { request, relativePath, incrementSeconds }) {
    const issued = { kept, path: relativePath, data: request.data };
    const reply = await send(mount, 'renew', issued, { incrementSeconds }, request.signal);
    if (!reply?.secret) throw badRequest('the plugin did not renew the lease');
    const renewed = keptOf(reply.secret, kept.issuedMs);
    const ttlSeconds = incrementSeconds || renewed.ttlSeconds;
    return { ttlSeconds, maxTtlSeconds: renewed.maxTtlSeconds, internal: { ...renewed } };
  },
  async revoke(mount: PluginMount, kept: Kept, { request, relativePath, warn }) {
    const reply = await send(mount, 'revoke', { kept, path: relativePath, data: request.data }, {}, request.signal);
    for (const warning of reply?.warnings ?? []) warn(`the secret may still be valid, as the plugin warns: ${warning}`);
  },
});

export const grantOf = ({ kept }: Issued): SecretGrant => pluginSecret.grant(kept, kept);

/** A secret whose lease is not stored yet. It is revoked where storing the lease fails. */
export const issuing = defineIntent('plugin-secret', {
  async undo(mount: PluginMount, issued: Issued, signal: AbortSignal): Promise<void> {
    await send(mount, 'revoke', issued, {}, signal);
  },
});
