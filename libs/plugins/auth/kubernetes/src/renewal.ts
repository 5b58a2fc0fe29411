import { RequestError } from '@coffer/sdk';
import type { LoginAuth, LoginRenewal, RequestContext } from '@coffer/sdk';
import { asked, checkAccount, checkNamespaceLabels, readToken, reviewToken } from './admission.ts';
import type { Door } from './admission.ts';
import { serverOf } from './config.ts';
import type { Kubernetes } from './kubernetes.ts';
import { roles } from './role.ts';
import type { ServiceAccount } from './service-account.ts';

type Login = {
  readonly role: string;
  /** The time of the login. Imported and older tokens get that of their first unchecked renewal. */
  readonly sinceMs?: number;
} & (
  | { readonly sealedToken: string }
  // Vault does not store the JWT of a login, so an imported token has only the service account.
  | { readonly account: ServiceAccount }
);

const UNCHECKED =
  'token renewed without checking that its service account still exists: grant the token reviewer `get` on serviceaccounts';
const DENIED =
  "the service account cannot be checked, and the token has reached the mount's maximum TTL: log in again, grant the token reviewer `get` on serviceaccounts, or set deny_unchecked_renewals=false";

/**
 * Renews as long as the role lets the service account in and the cluster knows it: by another review of the login's
 * token or, once that has ended, by a look at the account, if the reviewer may. Otherwise the token
 * ends at the mount's maximum TTL.
 *
 * @throws RequestError to refuse, and where the API server does not answer
 */
export async function renew(
  engine: Kubernetes,
  { internal }: Pick<LoginAuth, 'internal'>,
  { view, request: { signal }, nowMs, warn }: RequestContext,
): Promise<LoginRenewal> {
  const login = internal as Login;
  const name = login.role;
  const role = await roles.get(view, name);
  if (!role) throw new RequestError('bad-request', `role ${name} does not exist during renewal`);
  const config = await engine.config(view);
  const door = { role, config, api: await engine.api(config) };
  const [account, reviewedJwt] = await accountOf(engine, login, door, signal, nowMs);
  const isChecked = reviewedJwt !== undefined || (await findAccount(engine, account, door, signal));
  await checkNamespaceLabels(engine, account, reviewedJwt, door, signal);
  const { parameters } = role;
  const renewal = { parameters };
  if (isChecked) return renewal;
  engine.complaints.log(UNCHECKED, { ...account });
  warn(UNCHECKED);
  if (config.denyUncheckedRenewals === false) return renewal;
  const { sinceMs = nowMs } = login;
  const leftSeconds = engine.mount.system.maxLeaseTtlSeconds() - Math.floor((nowMs - sinceMs) / 1000);
  if (leftSeconds <= 0) throw new RequestError('permission-denied', DENIED);
  // A token without a period ends at the maximum TTL anyway.
  const periodSeconds = Math.min(parameters.periodSeconds, leftSeconds);
  return { ...renewal, parameters: { ...parameters, periodSeconds }, internal: { ...login, sinceMs } };
}

/** @returns false if the reviewer may not look @throws RequestError if the account was deleted */
async function findAccount(
  engine: Kubernetes,
  account: ServiceAccount,
  { api }: Door,
  signal: AbortSignal,
): Promise<boolean> {
  const found = await asked(engine, () => api.serviceAccount(account, undefined, signal));
  if (found === 'forbidden') return false;
  if (found !== 'gone' && found.uid === account.uid) return true;
  throw new RequestError('permission-denied', 'the service account that the token was issued to no longer exists');
}

/** The service account of a login, and its JWT if that could be reviewed again. @throws RequestError */
async function accountOf(
  engine: Kubernetes,
  login: Login,
  door: Door,
  signal: AbortSignal,
  nowMs: number,
): Promise<readonly [ServiceAccount, string | undefined]> {
  if ('account' in login) {
    checkAccount(door.role, login.account);
    return [login.account, undefined];
  }
  const jwt = engine.tokens.open(login.sealedToken, serverOf(door.config));
  const token = await readToken(jwt, door);
  const [account, { exp }] = token;
  if (exp !== undefined && exp * 1000 <= nowMs) return [account, undefined];
  await reviewToken(engine, jwt, token, door, signal);
  return [account, jwt];
}
