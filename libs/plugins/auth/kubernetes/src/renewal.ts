import { RequestError } from '@coffer/sdk';
import type { LoginAuth, LoginRenewal, RequestContext } from '@coffer/sdk';
import { asked, checkNamespaceLabels, readToken, reviewToken } from './admission.ts';
import { serverOf } from './config.ts';
import type { Kubernetes } from './kubernetes.ts';
import { roles } from './role.ts';

/**
 * Renews as long as the role lets the service account in and the cluster knows it: by another review of the login's
 * token or, once that has ended, by a look at the account, if the reviewer may.
 *
 * @throws RequestError to refuse, and where the API server does not answer
 */
export async function renew(
  engine: Kubernetes,
  { internal }: Pick<LoginAuth, 'internal'>,
  { view, request: { signal }, nowMs }: RequestContext,
): Promise<LoginRenewal> {
  const { role: name, sealedToken } = internal as { readonly role: string; readonly sealedToken: string };
  const role = await roles.get(view, name);
  if (!role) throw new RequestError('bad-request', `role ${name} does not exist during renewal`);
  const config = await engine.config(view);
  const jwt = engine.tokens.open(sealedToken, serverOf(config));
  const door = { role, config, api: await engine.api(config) };
  const token = await readToken(jwt, door);
  const [account, { exp }] = token;
  if (exp === undefined || exp * 1000 > nowMs) await reviewToken(engine, jwt, token, door, signal);
  else {
    const found = await asked(engine, () => door.api.serviceAccount(account, undefined, signal));
    if (found === 'gone' || (found !== 'forbidden' && found.uid !== account.uid))
      throw new RequestError('permission-denied', 'the service account that the token was made for no longer exists');
    if (found === 'forbidden')
      engine.mount.log.debug('a login is renewed though nobody may look whether its service account is still there', {
        ...account,
      });
  }
  await checkNamespaceLabels(engine, account, door, signal);
  return { parameters: role.parameters };
}
