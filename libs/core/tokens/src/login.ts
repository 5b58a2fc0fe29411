import { loginName } from '@coffer/kernel';
import { RequestError, badRequest, commonCidrs, policyNames } from '@coffer/sdk';
import type { LoginAuth, TokenAuth } from '@coffer/sdk';
import { loginDisplayName, loginTokenType } from '@coffer/core-authorizer';
import { decideTtl } from '@coffer/core-engine-host';
import type {
  Identity,
  LiveMount,
  LoginEntity,
  LoginMount,
  LoginOrigin,
  NewToken,
  Router,
  SecondFactor,
  TenantQuotas,
  TokenEntry,
  TokenStore,
} from '@coffer/core-api';
import type { Clock } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { authOf, issuanceWarning } from './token-auth.ts';
import { loginMetadata } from './login-metadata.ts';

interface LoginDeps {
  readonly clock: Clock;
  readonly router: () => Router;
  readonly identity: () => Pick<Identity, 'entityForLogin' | 'followLogin' | 'policiesOf'>;
  readonly tenantQuotas: () => Pick<TenantQuotas, 'admitLogin'>;
  readonly secondFactor: () => SecondFactor;
}

/** Told with what a login has yet to show; Vault's clients look for this text. */
const MUST_VALIDATE =
  'A login request was issued that is subject to MFA validation. Please make sure to validate the login by sending another request to mfa/validate endpoint.';

/**
 * Entity and token of a login, all in its transaction.
 *
 * @throws RequestError 400 for a login that would be root; as `SecondFactor.judge`
 */
export async function logIn(
  tokens: Pick<TokenStore, 'create'>,
  deps: LoginDeps,
  tx: Transaction,
  login: LoginAuth,
  mount: LoginMount,
  from: LoginOrigin,
): ReturnType<TokenStore['login']> {
  const { parameters } = login;
  const live = deps.router().byAccessor(mount.accessor);
  if (!live) throw new RequestError('no-route', 'the auth method is no longer mounted');
  const policies = policyNames(parameters.noDefaultPolicy ? login.policies : [...login.policies, 'default']);
  if (policies.includes('root')) throw badRequest('auth methods cannot create root tokens');
  const { ofToken, ofAlias } = loginMetadata(login);
  const said = Object.keys(ofAlias).length > 0 ? { metadata: ofAlias } : {};
  const custom = parameters.aliasMetadata && { customMetadata: parameters.aliasMetadata };
  const alias = login.alias && { name: login.alias.name, ...said, ...custom };
  const entity = alias && (await deps.identity().entityForLogin(tx, mount.accessor, alias, mount.namespace));
  // As wrong credentials: who tries them out learns nothing from an entity that is disabled.
  if (entity?.disabled) throw login.refusal?.() ?? new RequestError('invalid-credentials');
  const entityId = entity?.id ?? '';
  if (entity) await deps.identity().followLogin(tx, entityId, mount.accessor, login.groupAliases);
  const type = loginTokenType(parameters.type, live.entry.tuning.tokenType);
  const batch = type === 'batch';
  // A batch token counts nothing: it would be good without limit.
  if (batch && parameters.numUses > 0)
    throw badRequest('batch tokens cannot have "num_uses" set, and token_num_uses limits the tokens of this login');
  const boundCidrs = boundCidrsOf(login, from);
  const nowMs = deps.clock.nowMs();
  const decided = decideTtl({
    defaultTtlSeconds: live.context.system.defaultLeaseTtlSeconds(),
    maxTtlSeconds: live.context.system.maxLeaseTtlSeconds(),
    wantedTtlSeconds: parameters.ttlSeconds,
    wantedMaxTtlSeconds: parameters.maxTtlSeconds,
    periodSeconds: parameters.periodSeconds,
    explicitMaxTtlSeconds: parameters.explicitMaxTtlSeconds,
    issuedMs: nowMs,
    nowMs,
  });
  if (decided.ttlSeconds === undefined)
    throw badRequest('the token would expire immediately: check its TTL and max TTL');
  const grace = await deps.tenantQuotas().admitLogin(tx, mount.namespace, entityId || mount.accessor, !batch);
  const ttlSeconds = Math.min(decided.ttlSeconds, login.ttlSecondsMax ?? Infinity, grace?.ttlSecondsMax ?? Infinity);
  const warnings = [...decided.warnings, ...(grace ? [grace.warning] : [])];
  const demand = await deps.secondFactor().judge(tx, { login, mount, from, entityId }, (text) => warnings.push(text));
  if (demand) return { demand, warnings: [MUST_VALIDATE] };
  const token: NewToken = {
    namespace: mount.namespace,
    policies,
    path: from.path,
    metadata: ofToken,
    displayName: loginDisplayName(mount, login.displayName),
    loginName: loginName(login.subject ?? login.displayName, live.entry.type, mount.path),
    type,
    ttlSeconds,
    explicitMaxTtlSeconds: batch ? 0 : parameters.explicitMaxTtlSeconds,
    periodSeconds: batch ? 0 : parameters.periodSeconds,
    renewable: login.renewable && !batch && !grace,
    numUses: parameters.numUses,
    boundCidrs,
    role: '',
    entityId,
    ...(said.metadata ? { loginAlias: { mountAccessor: mount.accessor, metadata: said.metadata } } : {}),
    ...(login.internal ? { internal: login.internal } : {}),
  };
  const created = await tokens.create(tx, token, from.role);
  const identityPolicies = entityId === '' ? [] : await deps.identity().policiesOf(entityId, mount.namespace, tx);
  const auth = authOf(created.entry, created.token.reveal(), ttlSeconds, identityPolicies);
  return { auth: withOrigin(auth, login, entity), warnings: withIssuanceWarning(warnings, created.entry, live) };
}

/** @throws RequestError where the token would be valid at no address */
function boundCidrsOf(login: LoginAuth, { remoteAddress }: LoginOrigin): readonly string[] {
  const { strictlyBindIp, boundCidrs } = login.parameters;
  if (strictlyBindIp && remoteAddress === '')
    throw badRequest('token_strictly_bind_ip requires a client IP address, and a login over a Unix socket has none');
  const common = commonCidrs(strictlyBindIp ? [remoteAddress] : [], boundCidrs);
  // As for an address that may not log in: the token would be good nowhere.
  if (!common) throw login.refusal?.() ?? new RequestError('invalid-credentials');
  return common;
}

/** Adds what audit devices tell of a login. */
const withOrigin = (auth: TokenAuth, { parameters }: LoginAuth, entity: LoginEntity | undefined): TokenAuth => ({
  ...auth,
  ...(entity?.isNew && { entityCreated: true }),
  ...(parameters.noDefaultPolicy && { noDefaultPolicy: true }),
});

function withIssuanceWarning(warnings: readonly string[], token: TokenEntry, mount: LiveMount): readonly string[] {
  const warning = issuanceWarning(token, mount);
  return warning ? [...warnings, warning] : warnings;
}
