import { badRequest, singleton } from '@coffer/sdk';
import type { NamespaceRef, ReadableView } from '@coffer/sdk';

export const USER_VERIFICATIONS = ['required', 'preferred', 'discouraged'] as const;

/** For whom the passkeys of a mount are. */
export interface Config {
  /** The domain that they belong to: they are good for nothing elsewhere. */
  readonly rpId: string;
  /** What people see when they make one. */
  readonly rpName: string;
  /** Where pages may ask for one, as browsers write it: `https://coffer.example.com:8200`. */
  readonly origins: readonly string[];
  /** Whether the device makes sure that it is in the right hands, by a PIN or a fingerprint. */
  readonly userVerification: (typeof USER_VERIFICATIONS)[number];
}

export const configs = singleton<Config>('config');

/** Where browsers find a page of the mount. @param mountPath with `auth/` before it */
export function pageAt(origins: Config['origins'], namespace: NamespaceRef, mountPath: string, page: string): string {
  return `${origins[0] ?? ''}/v1/${namespace.path}${mountPath}page/${page}`;
}

/** @throws RequestError where nothing is configured */
export async function configOf(view: ReadableView): Promise<Config> {
  const found = await configs.get(view);
  if (!found) throw badRequest('the passkey auth method is not configured: write origins to config first');
  return found;
}

/** How a login took place, as its token keeps it for renewals. */
export interface Ceremony {
  readonly rpId: string;
  readonly origin: string;
  readonly userVerified: boolean;
}

/** @throws RequestError if the configuration would no longer accept it */
export function checkCeremony(config: Config, { rpId, origin, userVerified }: Ceremony): void {
  const refusal = (field: string): Error => badRequest(`${field} no longer allows the login: log in again`);
  if (rpId !== config.rpId) throw refusal('rp_id');
  if (!config.origins.includes(origin)) throw refusal('origins');
  if (config.userVerification === 'required' && !userVerified) throw refusal('user_verification');
}
