import { askList } from '../../api/ask.ts';
import { usePermitted } from './identity-api.ts';
import type { Permitted } from './identity-api.ts';

export type MethodType = 'totp' | 'duo' | 'okta' | 'pingid';

/** With the settings of its type, except credentials. */
export interface Method extends Readonly<Record<string, string | number | boolean>> {
  readonly id: string;
  readonly name: string;
  readonly type: MethodType;
}

export interface Enforcement {
  readonly name: string;
  readonly mfa_method_ids: readonly string[];
  readonly auth_method_accessors: readonly string[];
  readonly auth_method_types: readonly string[];
  readonly identity_group_ids: readonly string[];
  readonly identity_entity_ids: readonly string[];
}

declare module '../../api/ask.ts' {
  interface Answers {
    'LIST identity/mfa/method': { readonly data: { readonly key_info: Readonly<Record<string, Method>> } };
    'LIST identity/mfa/login-enforcement': {
      readonly data: { readonly key_info: Readonly<Record<string, Enforcement>> };
    };
  }
}

export const METHODS = 'identity/mfa/method/';
export const ENFORCEMENTS = 'identity/mfa/login-enforcement/';

export const TYPE_NAMES = { totp: 'TOTP', duo: 'Duo', okta: 'Okta', pingid: 'PingID' } as const;

/** A method need not have a name. */
export const methodName = ({ name, id }: Method): string => name || id;

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => a.name.localeCompare(b.name);

/** All of a namespace, which the server keeps in one record. @throws ApiError */
export const listMethods = async (): Promise<readonly Method[]> =>
  Object.values((await askList('LIST identity/mfa/method')).key_info ?? {}).sort(byName);

/** @throws ApiError */
export const listEnforcements = async (): Promise<readonly Enforcement[]> =>
  Object.values((await askList('LIST identity/mfa/login-enforcement')).key_info ?? {}).sort(byName);

export const useMethods = (): Permitted<readonly Method[]> => usePermitted(METHODS, 'list', listMethods);

export const useEnforcements = (): Permitted<readonly Enforcement[]> =>
  usePermitted(ENFORCEMENTS, 'list', listEnforcements);
