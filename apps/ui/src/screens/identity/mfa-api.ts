import { askList } from '../../api/ask.ts';
import { usePermitted } from './identity-api.ts';
import type { Permitted } from './identity-api.ts';
import type { KeyInfo } from '@coffer/api-types';

export type MethodType = 'totp' | 'duo' | 'okta' | 'pingid';

/** With the settings of its type, except credentials. */
export type Method = Partial<Listed> & Pick<Listed, 'id' | 'name'> & { readonly type: MethodType };

type Listed = KeyInfo<'LIST identity/mfa/method'>;

export type Enforcement = Omit<
  KeyInfo<'LIST identity/mfa/login-enforcement'>,
  'id' | 'namespace_id' | 'namespace_path'
>;

export const METHODS = 'identity/mfa/method/';
export const ENFORCEMENTS = 'identity/mfa/login-enforcement/';

export const TYPE_NAMES = { totp: 'TOTP', duo: 'Duo', okta: 'Okta', pingid: 'PingID' } as const;

/** A method need not have a name. */
export const methodName = ({ name, id }: Method): string => name || id;

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => a.name.localeCompare(b.name);

/** All of a namespace, which the server keeps in one record. @throws ApiError */
export const listMethods = async (): Promise<readonly Method[]> =>
  Object.values((await askList('LIST identity/mfa/method')).key_info ?? {}).sort(byName) as readonly Method[];

/** @throws ApiError */
export const listEnforcements = async (): Promise<readonly Enforcement[]> =>
  Object.values((await askList('LIST identity/mfa/login-enforcement')).key_info ?? {}).sort(byName);

export const useMethods = (): Permitted<readonly Method[]> => usePermitted(METHODS, 'list', listMethods);

export const useEnforcements = (): Permitted<readonly Enforcement[]> =>
  usePermitted(ENFORCEMENTS, 'list', listEnforcements);
