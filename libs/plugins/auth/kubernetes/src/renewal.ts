import { RequestError } from '@coffer/sdk';
import type { LoginAuth, LoginRenewal, RequestContext } from '@coffer/sdk';
import { asked, checkAccount, checkNamespaceLabels, readToken, reviewToken } from './admission.ts';
import type { Door } from './admission.ts';
import { serverOf } from './config.ts';
import type { Kubernetes } from './kubernetes.ts';
import { roles } from './role.ts';
import type { ServiceAccount } from './service-account.ts';

/** Vault does not store the JWT of a login, so an imported token has only the service account. */
type Login = { readonly role: string } & ({ readonly sealedToken: string } | { readonly account: ServiceAccount });

const UNCHECKED =
  'token renewed without checking that its service account still exists: grant the token reviewer `get` on serviceaccounts, or set deny_unchecked_renewals to fail instead';
const DENIED =
  'the service account cannot be checked, and deny_unchecked_renewals is set: log in again, or grant the token reviewer `get` on serviceaccounts';

/**
 * Renews as long as the role lets the service account in and the cluster knows it: by another review of the login's
 * token or, once that has ended, by a look at the account, if the reviewer may.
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
  if (reviewedJwt === undefined) {
    const found = await asked(engine, () => door.api.serviceAccount(account, undefined, signal));
    if (found === 'gone' || (found !== 'forbidden' && found.uid !== account.uid))
      throw new RequestError('permission-denied', 'the service account that the token was issued to no longer exists');
    if (found === 'forbidden') {
      if (config.denyUncheckedRenewals) throw new RequestError('permission-denied', DENIED);
      warn(UNCHECKED);
      engine.complaints.log(UNCHECKED, { ...account });
    }
  }
  await checkNamespaceLabels(engine, account, reviewedJwt, door, signal);
  return { parameters: role.parameters };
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
