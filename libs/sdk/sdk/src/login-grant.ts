import type { TokenParameters } from './fields/token-parameters.ts';
import type { AliasClaim } from './login.ts';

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
  readonly parameters: TokenParameters;
  /** Set if all its logins have this alias. The name can be a credential, such as a role ID: never show it. */
  readonly alias?: AliasClaim | undefined;
  /** The alias metadata that its logins record, where they have different aliases: `{ role: 'ci' }`. */
  readonly aliasMetadata?: Readonly<Record<string, string>> | undefined;
  /** Coffer stores the credentials, so deleting `path` ends these logins. Otherwise a provider decides. */
  readonly hasCredentials?: boolean | undefined;
  /** What only the provider or a login can tell, as a sentence: `the members of this LDAP group are unknown`. */
  readonly unknown?: string | undefined;
}
