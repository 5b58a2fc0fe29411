import { singleton } from '@coffer/sdk';
import type { AclTokenConfig } from '@coffer/sdk';

/** The way to Consul. */
export interface Access extends AclTokenConfig {
  /** `HOST:PORT`, with or without a scheme before it. */
  readonly address: string;
  readonly scheme: '' | 'http' | 'https';
}

/** The address may begin with a scheme of its own. TLS is used if either says https. */
export const baseUrlOf = ({ address, scheme }: Pick<Access, 'address' | 'scheme'>): string =>
  /^https?:\/\//.test(address)
    ? address.replace(/\/$/, '').replace(/^http:/, scheme === 'https' ? 'https:' : 'http:')
    : `${scheme || 'http'}://${address}`;

export const access = singleton<Access>('config/access');

export const NOT_CONFIGURED =
  "access credentials for the backend itself haven't been configured; please configure them at the '/config/access' endpoint";
