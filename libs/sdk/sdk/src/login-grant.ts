import { loopShare } from '@coffer/kernel';
import type { Collection } from './collection.ts';
import type { TokenParameters } from './fields/token-parameters.ts';
import type { AliasClaim } from './login.ts';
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
  readonly parameters: TokenParameters;
  /** Set if all its logins have this alias. The name can be a credential, such as a role ID: never show it. */
  readonly alias?: AliasClaim | undefined;
  /** The alias metadata that its logins record, which tells its tokens from others: `{ role: 'ci' }`. */
  readonly aliasMetadata?: Readonly<Record<string, string>> | undefined;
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
}

/** What a record grants. `policies` defaults to those of `parameters`. */
export type GrantDetails = Pick<LoginGrant, 'parameters'> & Partial<LoginGrant>;

const PAGE = 500;

async function* recordNames(view: ReadableView, prefix: string): AsyncIterable<string> {
  for (let from = prefix; ;) {
    const keys = await view.keys({ from, to: `${prefix}\u{10ffff}`, limit: PAGE });
    yield* keys.map((key) => key.slice(prefix.length));
    if (keys.length < PAGE) return;
    from = `${keys.at(-1) ?? ''}\0`;
  }
}

/** For `EngineType.loginGrants`: one grant for each record, or with `path`, for the one at that path. */
export async function* storedGrants<T>(
  view: ReadableView,
  path: string | undefined,
  { type, records, folder }: GrantSource<T>,
  describe: (record: T, name: string) => GrantDetails | Promise<GrantDetails>,
): AsyncIterable<LoginGrant> {
  if (path?.startsWith(folder) === false) return;
  for await (const name of path === undefined ? recordNames(view, records.prefix) : [path.slice(folder.length)]) {
    await loopShare();
    const record = await records.get(view, name);
    if (record === undefined) continue;
    const details = await describe(record, name);
    yield { type, name, path: folder + name, policies: details.parameters.policies, ...details };
  }
}
