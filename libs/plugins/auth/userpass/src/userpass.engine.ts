import { lostAccessRecord, lostVersions, storedGrants } from '@coffer/sdk';
import type { EngineType, LoginRenewal, LoginToRenew, LostObject, LostRecord, RequestContext } from '@coffer/sdk';
import { AuthMethod } from '@coffer/sdk-nest';
import { loginPath } from './login.path.ts';
import { printOf, userKey, users } from './user.ts';
import type { User } from './user.ts';
import { importedUserPath, userPasswordPath, userPath, userPoliciesPath, usersPath } from './users.path.ts';

async function lostUser(record: LostRecord): Promise<LostObject> {
  const [, user] = await lostVersions<User>(record);
  const rights = user && { policies: user.parameters.policies };
  return { ...lostAccessRecord('user', 'users/')(record), login: { alias: record.name }, rights };
}

/** Users with passwords, kept here. */
@AuthMethod()
export class UserpassMethod implements EngineType<null> {
  readonly help = {
    synopsis: 'Authenticates with a username and password.',
    description: 'Create users under users/. Clients authenticate at login/<name>. Usernames are case-insensitive.',
  };
  readonly lostWrites = { records: { 'user/': lostUser, 'outlier/': null } };
  readonly renewsLocally = true;
  readonly paths = [usersPath, userPath, userPasswordPath, userPoliciesPath, importedUserPath, loginPath];

  create(): null {
    return null;
  }

  /** Of a user who is gone nothing is renewed, without a word, as in Vault. */
  async renewLogin(
    _: null,
    { internal, isWaiting }: Pick<LoginToRenew, 'internal' | 'isWaiting'>,
    { view }: RequestContext,
  ): Promise<LoginRenewal | undefined> {
    const name = internal?.username;
    const user = typeof name === 'string' ? await users.get(view, name) : undefined;
    // A token outlives the password that it was made for, as in Vault.
    if (isWaiting && user && printOf(user) !== internal?.password) return undefined;
    return user && { parameters: user.parameters, policies: user.parameters.policies };
  }

  readonly loginGrants: Required<EngineType<null>>['loginGrants'] = (_, view, path) => {
    const source = { type: 'user', records: users, folder: 'users/' } as const;
    return storedGrants(view, path?.split('/', 2).join('/'), source, ({ parameters }, name) => ({
      parameters,
      alias: { name },
      loginPath: `login/${name}`,
      hasCredentials: true,
    }));
  };

  aliasName(name: string): string {
    return userKey(name);
  }

  loginAlias(_: null, data: Readonly<Record<string, unknown>>): string | undefined {
    return typeof data.username === 'string' && data.username !== '' ? userKey(data.username) : undefined;
  }
}
