import { askEngine } from '@coffer/core-engine-host';
import { loginMetadata } from '@coffer/core-tokens';
import { TOKEN_TYPES } from '@coffer/plugin-protocol';
import { RequestError, badRequest, coerceFields, commonCidrs, grantOfLogin, policyNames } from '@coffer/sdk';
import type { LoginAuth, LoginToRenew, PathMatch, RequestContext } from '@coffer/sdk';
import { PluginError, unavailable } from './plugin.ts';
import type { WireRequest, WireResponse } from './plugin.ts';
import type { RunningEngine } from './running-engine.ts';
import { objectIn, requestOf } from './wire-request.ts';

/** What the server keeps with a token. */
interface Kept {
  /** `LoginToRenew` as JSON. Vault parses what it keeps, and would round large numbers. */
  readonly login: string;
  /** Coffer ends the token when the role or user of this name is deleted. */
  readonly role?: string | undefined;
  readonly username?: string | undefined;
}

const groupsOf = (names: readonly string[], { mountAccessor }: WireRequest) =>
  names.map((name) => ({ name, mountAccessor }));

/** @throws RequestError for an address that the token could not be used from; PluginError */
export function wireLogin(
  login: LoginAuth,
  wire: WireRequest,
  { request, nowMs }: RequestContext,
): WireResponse['auth'] {
  for (const name of ['role', 'ttlSecondsMax'] as const) if (login[name] !== undefined) unavailable(`login.${name}`);
  const { displayName, alias, groupAliases = [], parameters, renewable, internal } = login;
  const { ttlSeconds, maxTtlSeconds, periodSeconds, explicitMaxTtlSeconds, numUses, noDefaultPolicy } = parameters;
  const { remoteAddress } = request.connection;
  const boundCidrs = commonCidrs(parameters.strictlyBindIp ? [remoteAddress] : [], parameters.boundCidrs);
  if (!boundCidrs || boundCidrs.includes('')) throw login.refusal?.() ?? new RequestError('invalid-credentials');
  const { ofToken: metadata, ofAlias } = loginMetadata(login);
  const policies = policyNames(login.policies);
  const grant = grantOfLogin(login);
  const kept: Kept = {
    login: JSON.stringify({ internal, metadata, policies }),
    role: grant?.type === 'role' ? grant.name : undefined,
    username: grant?.type === 'user' ? grant.name : undefined,
  };
  return {
    lease: { ttlSeconds, maxTtlSeconds, renewable, issuedMs: nowMs },
    internalData: JSON.stringify(kept),
    displayName,
    policies,
    metadata,
    alias: alias && { name: alias.name, metadata: ofAlias, customMetadata: parameters.aliasMetadata },
    groupAliases: groupsOf(groupAliases, wire),
    boundCidrs,
    periodSeconds,
    explicitMaxTtlSeconds,
    numUses,
    noDefaultPolicy,
    tokenType: TOKEN_TYPES.indexOf(parameters.type),
  };
}

function hasLostPolicy(ofToken: readonly string[], granted: readonly string[]): boolean {
  return policyNames(ofToken).some((name) => name !== 'default' && !granted.includes(name));
}

/** @throws RequestError to reject the renewal */
export async function renewLogin(
  running: RunningEngine,
  wire: WireRequest,
  signal: AbortSignal,
): Promise<WireResponse> {
  const { type, engine } = running.live;
  const { auth } = wire;
  const kept = JSON.parse(auth?.internalData || 'null') as Partial<Kept> | null;
  if (!auth || typeof kept?.login !== 'string') throw new PluginError('the token was not issued by this plugin');
  if (!type.renewLogin) return { data: 'null', auth };
  const login = JSON.parse(kept.login) as LoginToRenew;
  const work = { request: requestOf(wire, 'update', running.setup.clock, signal), relativePath: '' };
  return running.transact(work, async (context, warnings) => {
    const renewal = await type.renewLogin?.(engine, login, context);
    // The protocol has no way to leave a token as it is without an error.
    if (!renewal) throw badRequest('the auth method did not renew the token');
    const { parameters, groupAliases } = renewal;
    // The server sees no grants of an external plugin, so it cannot compare with the role by itself.
    const granted = renewal.policies ?? (type.loginGrants ? parameters.policies : login.policies);
    const policies = policyNames(granted);
    if (hasLostPolicy(login.policies, policies)) throw badRequest('policies have changed, not renewing');
    const { ttlSeconds, maxTtlSeconds, periodSeconds } = parameters;
    const lease = { ...auth.lease, ttlSeconds, maxTtlSeconds };
    const groups = groupAliases && { groupAliases: groupsOf(groupAliases, wire) };
    return { data: 'null', warnings, auth: { ...auth, policies, lease, periodSeconds, ...groups } };
  });
}

/** For quotas that are set for a role. Vault panics where this has neither a response nor an error. */
export async function resolveRole(
  { live }: RunningEngine,
  wire: WireRequest,
  match: PathMatch<unknown> | undefined,
): Promise<WireResponse> {
  const { type, engine, context } = live;
  if (!type.loginRole) throw new RequestError('unsupported-operation');
  if (!match?.path.login) return { data: '{}' };
  const { values } = coerceFields(match.path.fields, match.captures, objectIn(wire.data), true);
  const role = await askEngine(live, () => type.loginRole?.(engine, values, match.relativePath, context.view));
  return { data: JSON.stringify({ role }) };
}
