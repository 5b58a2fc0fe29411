import { loopShare } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Collection } from './collection.ts';
import { NO_TOKEN_PARAMETERS } from './fields/token-parameters.ts';
import type { TokenParameters } from './fields/token-parameters.ts';
import type { AliasClaim } from './login.ts';
import { recordKeys } from './record-keys.ts';
import type { ReadableView } from './storage-view.ts';

/** An object of an auth method that gives policies to logins. The access review lists it, also without a token. */
export interface LoginGrant {
  /**
   * `user`: one person. `role`: all who meet its bindings. `group`: the members of a provider's group. `config`: all
   * whom the provider authenticates.
   */
  readonly type: 'user' | 'role' | 'group' | 'config';
  /** Never a credential. Empty for `config`. */
  readonly name: string;
  /** Where it is read and written, within the mount: `users/ann`. */
  readonly path: string;
  /** `LoginAuth.policies` of a login that has only this grant, and what the mount gives to all. */
  readonly policies: readonly string[];
  /** Policies, or globs of them, that its tokens must not have. Adding one narrows the grant. */
  readonly excludedPolicies?: readonly string[] | undefined;
  readonly parameters: TokenParameters;
  /** A login must match one value of each binding. One without values accepts all. */
  readonly bindings?: Readonly<Record<string, readonly string[] | null | undefined>> | undefined;
  /** Set if all its logins have this alias. The name can be a credential, such as a role ID: never show it. */
  readonly alias?: AliasClaim | undefined;
  /** Those of `LoginAuth.groupAliases` that do not depend on the provider. */
  readonly groupAliases?: readonly string[] | undefined;
  /** The alias metadata that its logins record: `{ role: 'ci' }`. */
  readonly aliasMetadata?: Readonly<Record<string, string>> | undefined;
  /** The members of `LoginAuth.internal` that tell its tokens from others: `{ role: 'ci' }`. */
  readonly internal?: Readonly<Record<string, string>> | undefined;
  /** Set if all its logins, and no others, use this path within the mount: `login/ann`. */
  readonly loginPath?: string | undefined;
  /** Coffer stores the credentials, so deleting `path` ends these logins. Otherwise a provider decides. */
  readonly hasCredentials?: boolean | undefined;
  /** What only the provider or a login can tell, as a sentence: `the members of this LDAP group are unknown`. */
  readonly unknown?: string | undefined;
}

/** Where an auth method keeps one type of grant. */
export interface GrantSource<T> {
  readonly type: LoginGrant['type'];
  readonly records: Pick<Collection<T>, 'prefix' | 'get'>;
  /** The API path before a record's name: `users/`. */
  readonly folder: string;
  /** Both are needed where a record's key is not its name. */
  readonly keyOf?: (name: string) => string;
  readonly nameOf?: (key: string) => string;
}

/** What a record grants. `policies` defaults to those of `parameters`. */
export type GrantDetails = Pick<LoginGrant, 'parameters'> & Partial<LoginGrant>;

const UNKNOWN = {
  user: 'the provider decides whether this user can log in, and may add groups',
  role: 'the provider decides who meets the bindings of this role',
  group: 'the provider decides who is in this group',
  config: 'the provider decides who can log in',
};

/** For `AuthMethodType.loginGrants`: one grant for each record, or with `path`, for the one at that path. */
export async function* storedGrants<T>(
  view: ReadableView,
  path: string | undefined,
  { type, records, folder, keyOf = String, nameOf = String }: GrantSource<T>,
  describe: (record: T, name: string) => GrantDetails | Promise<GrantDetails>,
): AsyncIterable<LoginGrant> {
  if (path?.startsWith(folder) === false) return;
  for await (const key of path === undefined ? recordKeys(view, records.prefix) : [keyOf(path.slice(folder.length))]) {
    await loopShare();
    const record = await records.get(view, key);
    if (record === undefined) continue;
    const name = nameOf(key);
    const details = await describe(record, name);
    const unknown = details.hasCredentials ? undefined : UNKNOWN[details.type ?? type];
    yield { type, name, path: folder + name, policies: details.parameters.policies, unknown, ...details };
  }
}

/** `storedGrants` for the roles at `role/NAME`, whose logins have their name in `internal.role`. */
export const roleGrants = <T extends Pick<LoginGrant, 'parameters'>>(
  view: ReadableView,
  path: string | undefined,
  records: Collection<T>,
  describe?: (role: T, name: string) => Partial<LoginGrant>,
): AsyncIterable<LoginGrant> =>
  storedGrants(view, path, { type: 'role', records, folder: 'role/' }, (role, name) => ({
    parameters: role.parameters,
    internal: { role: name },
    ...describe?.(role, name),
  }));

/** What the configuration gives to every login. Nothing for a `path` that is not its own. */
export function configGrants(path: string | undefined, details: GrantDetails): readonly LoginGrant[] {
  const { policies } = details.parameters;
  const grant: LoginGrant = { type: 'config', name: '', path: 'config', policies, unknown: UNKNOWN.config, ...details };
  return path === undefined || path === grant.path ? [grant] : [];
}

/**
 * For a configuration that gives no policies, but says whose logins are trusted. It is not listed, and is found only
 * by its path, so that a write which trusts less stops the renewals of tokens with `areBindingsUnchecked`.
 */
export async function* trustGrants<T>(
  view: ReadableView,
  path: string | undefined,
  configs: { get(view: ReadableView): MaybePromise<T | undefined> },
  bindingsOf: (config: T) => LoginGrant['bindings'],
): AsyncIterable<LoginGrant> {
  const config = path === 'config' ? await configs.get(view) : undefined;
  if (config) yield* configGrants(path, { parameters: NO_TOKEN_PARAMETERS, bindings: bindingsOf(config) });
}

/** For a user or group whose policies are added to those of the configuration. */
export const mappedGrant = (parameters: TokenParameters, policies: readonly string[]): GrantDetails => ({
  parameters,
  policies: [...parameters.policies, ...policies],
});
