import type { RotatingConfig, Schema, SearchSettings } from '@coffer/ldap-client';
import type { RootSchedule } from '@coffer/schedule';
import { badRequest, collection } from '@coffer/sdk';
import type { MountContext, ReadableView } from '@coffer/sdk';

/** What RACF is given: a password, or a password phrase. */
export const CREDENTIAL_TYPES = ['password', 'phrase'] as const;
export type CredentialType = (typeof CREDENTIAL_TYPES)[number];

/** Where the directory is, as whom to change it, and how its users are found. */
export interface Config extends RotatingConfig, RootSchedule {
  readonly search: SearchSettings;
  readonly schema: Schema;
  /** `password` if absent. */
  readonly credentialType?: CredentialType;
  /** Of passwords that are made here; 0: as the policy says. */
  readonly passwordLength: number;
  readonly skipsImportRotation: boolean;
  /** There is no bind account: the accounts of static roles change their own passwords. */
  readonly isSelfManaged?: true | undefined;
}

export const configs = collection<Config>('');
export const CONFIG = 'config';

/** Undefined if nothing is configured. */
export const directoryUrlOf = async (view: ReadableView): Promise<string | undefined> =>
  (await configs.get(view, CONFIG))?.directory.url;

/** @throws RequestError where nothing is configured */
export async function configOf(view: ReadableView): Promise<Config> {
  const found = await configs.get(view, CONFIG);
  if (!found) throw badRequest('the config is currently unset: write config first');
  return found;
}

/** The name with which binddn binds. */
export const bindNameOf = ({ directory: { bindDn }, search: { upndomain } }: Config): string =>
  upndomain === '' ? bindDn : `${bindDn}@${upndomain}`;

/** A new password, as the configuration wants it. @throws RequestError for a policy that is not there */
export async function newPassword(mount: MountContext, { search, passwordLength }: Config): Promise<string> {
  return passwordLength > 0
    ? mount.random.base62(passwordLength)
    : mount.system.generatePassword(search.password_policy || undefined);
}
