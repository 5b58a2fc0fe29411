import { isDeepStrictEqual } from 'node:util';
import { RequestError, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, RequestContext } from '@coffer/sdk';
import type { CertLogins } from './cert-logins.ts';
import { config } from './config.ts';
import { boundsOf, entries } from './entry.ts';
import { describeClient, findEntry } from './find-entry.ts';
import { fingerprint } from './login.path.ts';

interface Login {
  readonly name: string;
  readonly fingerprint?: string;
  readonly imported?: object;
  /** Of a login under `disable_binding`. */
  readonly certificates?: readonly string[];
}

/**
 * Renews for the client that has logged in: by the same certificate, which is judged again. Nothing is renewed, without
 * a word, where the entry is gone, as in Vault.
 *
 * @throws RequestError
 */
export async function renew(
  engine: CertLogins,
  auth: Pick<LoginToRenew, 'internal' | 'isWaiting'>,
  context: RequestContext,
): Promise<LoginRenewal | undefined> {
  const login = auth.internal as unknown as Login;
  const entry = await entries.get(context.view, login.name);
  if (!entry) return undefined;
  const { disableBinding } = await config.get(context.view);
  if (disableBinding) {
    requireSameBounds(auth, boundsOf(entry));
    if (login.certificates) await findEntry(engine, login.name, context, login.certificates);
  } else {
    const { client } = await findEntry(engine, login.name, context);
    const [certificate] = context.request.connection.clientCertificates ?? [];
    // Vault stores no fingerprint, so an imported token has the name, serial number and key IDs of its certificate.
    const isSame = login.imported
      ? isDeepStrictEqual({ ...login.imported }, describeClient(client))
      : fingerprint(certificate) === login.fingerprint;
    if (!isSame)
      throw new RequestError(
        'permission-denied',
        'client identity during renewal not matching client identity used during login',
      );
  }
  const { parameters } = entry;
  return { parameters, policies: parameters.policies, areBindingsUnchecked: disableBinding && !login.certificates };
}
