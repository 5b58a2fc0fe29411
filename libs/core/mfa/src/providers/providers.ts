import type { ProviderMethod } from '../records.ts';
import { duo } from './duo.ts';
import { okta } from './okta.ts';
import { pingid } from './pingid.ts';
import type { Provider } from './provider.ts';

/** The types of MFA methods besides TOTP. */
export const PROVIDERS: readonly Provider[] = [duo, okta, pingid];

/** @throws Error for a type that only a later release has */
export function providerOf({ type }: ProviderMethod): Provider {
  const provider = PROVIDERS.find((known) => known.type === type);
  if (!provider) throw new Error(`this release has no MFA methods of type ${type}`);
  return provider;
}
