import { coreContext } from '@coffer/core-authorizer';
import { within } from '@coffer/kernel';
import { BACKEND, TOKEN_TYPES } from '@coffer/plugin-protocol';
import type { Received, auth } from '@coffer/plugin-protocol';
import { RequestError, badRequest } from '@coffer/sdk';
import type { JsonObject, LoginAuth, LoginRenewal, LoginToRenew, RequestContext, TokenParameters } from '@coffer/sdk';
import { malformed, replyOf } from './plugin-errors.ts';
import type { PluginMount } from './plugin-mount.ts';
import { bareRequest } from './plugin-request.ts';
import { notActive } from './process-pool.ts';

type Auth = Received<typeof auth>;

/** What a token keeps for its renewals. `operator import` writes it, too. */
interface Kept {
  readonly auth: Auth;
  /** Of the login, below the mount. */
  readonly path: string;
  readonly issuedMs: number;
  /** Of the mount, when the plugin got the login. */
  readonly revision?: string;
}

const ROLE_MS_MAX = 10_000;

function parametersOf(auth: Auth): TokenParameters {
  const type = TOKEN_TYPES[auth.tokenType];
  const { ttlSeconds = 0, maxTtlSeconds = 0 } = auth.lease ?? {};
  const { numUses, periodSeconds, explicitMaxTtlSeconds, boundCidrs, noDefaultPolicy, policies } = auth;
  const limits = { ttlSeconds, maxTtlSeconds, numUses, periodSeconds, explicitMaxTtlSeconds };
  if (!type) throw malformed('its token type is unknown');
  if (Object.values(limits).some((limit) => limit < 0)) throw malformed('a limit of the token is negative');
  const custom = auth.alias?.customMetadata ?? {};
  const aliasMetadata = Object.keys(custom).length > 0 ? { aliasMetadata: custom } : {};
  return { ...limits, ...aliasMetadata, type, boundCidrs, noDefaultPolicy, policies, strictlyBindIp: false };
}

const groupsOf = ({ groupAliases }: Auth): readonly string[] => groupAliases.map(({ name }) => name);

/** The entity and the token are the core's to choose: what the plugin says of them is not read. @throws RequestError */
export function loginOf(mount: PluginMount, auth: Auth, revision: string, context: RequestContext): LoginAuth {
  const { relativePath, nowMs } = context;
  // After waiting for an MFA provider, the handler runs again with the plugin's first response.
  if (coreContext(context).hasMfaHeader && revision !== mount.revision)
    throw badRequest('the login is no longer valid: log in again');
  const { alias, displayName, policies, metadata, lease } = auth;
  if (alias?.name === '') throw malformed('missing name in alias');
  return {
    displayName,
    policies,
    metadata,
    ...(alias && { alias: { name: alias.name, metadata: alias.metadata } }),
    groupAliases: groupsOf(auth),
    parameters: parametersOf(auth),
    renewable: lease?.renewable ?? false,
    internal: { auth, path: relativePath, issuedMs: nowMs, revision } satisfies Kept,
  };
}

export async function renewLogin(
  mount: PluginMount,
  login: LoginToRenew,
  context: RequestContext,
): Promise<LoginRenewal | undefined> {
  const { auth, path = '', issuedMs = 0, revision } = (login.internal ?? {}) as Partial<Kept>;
  if (!auth) return undefined;
  // The plugin cannot tell: a login must not run twice, and a renewal may be unsupported or ignore the password.
  if (login.isWaiting) {
    if (!mount.leads) throw notActive();
    return revision === mount.revision ? { parameters: parametersOf(auth) } : undefined;
  }
  const { policies } = login;
  const { remoteAddress, remotePort } = context.request.connection;
  const request = {
    ...bareRequest(mount.context, 'renew', path),
    connection: { remoteAddress, remotePort },
    auth: {
      ...auth,
      internalData: auth.internalData || 'null',
      policies,
      tokenPolicies: policies,
      lease: { ...auth.lease, issuedMs },
    },
  };
  const reply = await mount.useFor(context.request, async (backend, signal) =>
    replyOf(await backend.call(BACKEND.HandleRequest, { request }, signal)),
  );
  if (!reply?.auth) return undefined;
  const internal = { auth: reply.auth, path, issuedMs } satisfies Kept;
  const renewal = { parameters: parametersOf(reply.auth), groupAliases: groupsOf(reply.auth), internal };
  // Most plugins repeat the token's policies. One that sends none says nothing about them.
  return reply.auth.policies?.length ? { ...renewal, policies: reply.auth.policies } : renewal;
}

/** A standby cannot tell; the active node applies the quotas of roles to what is forwarded. @throws RequestError */
export async function loginRole(mount: PluginMount, data: JsonObject, path: string): Promise<string | undefined> {
  if (!mount.leads) return undefined;
  const request = bareRequest(mount.context, 'resolve-role', path, data);
  const reply = await within(mount.context.clock, ROLE_MS_MAX, new RequestError('gateway-timeout'), (signal) =>
    mount.use(async (backend) => replyOf(await backend.call(BACKEND.HandleRequest, { request }, signal))),
  );
  const role = reply?.data?.role;
  return typeof role === 'string' ? role : undefined;
}
