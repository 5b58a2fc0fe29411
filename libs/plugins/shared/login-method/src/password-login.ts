import { LoginError } from './login-error.ts';
import type { LoginMethod, LoginSession } from './login-method.ts';

/** A method whose logins go to `login/<username>` with a password. */
export interface PasswordLogin {
  /** The type, which is the default path, too. */
  readonly type: string;
  /** By what users are known: "an LDAP directory". */
  readonly users: string;
  /** The name of the user who gives none. */
  readonly defaultUser?: (env: LoginSession['env']) => string | undefined;
  /** The variable with the password where none is given, without `COFFER_` or `VAULT_` before it. */
  readonly variable?: string;
}

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);

export const passwordLogin = ({ type, users, defaultUser, variable }: PasswordLogin): LoginMethod => ({
  defaultPath: type,
  help: helpOf(type, users, variable),
  async login({ path, config, env, mayAsk, askHidden, send }) {
    const { username, ...rest } = config;
    const name = textOf(username) ?? defaultUser?.(env);
    if (name === undefined) throw new LoginError("'username' must be specified");
    const given = textOf(rest.password) ?? (variable && (env[`COFFER_${variable}`] || env[`VAULT_${variable}`]));
    if (!given && !mayAsk) throw new LoginError("'password' must be specified and refusing to pull from stdin");
    const password = given || (await askHidden('Password (will be hidden): '));
    return send({ method: 'PUT', path: `auth/${path}/login/${name}`, body: { ...rest, password } });
  },
});

const helpOf = (
  type: string,
  users: string,
  variable?: string,
): string => `Usage: {program} login -method=${type} [CONFIG K=V...]

  The ${type} auth method allows users to authenticate using ${users}.

  If the password is omitted, the CLI prompts for it without echo:

      $ {program} login -method=${type} username=my-username

  If the method is mounted at another path, pass -path:

      $ {program} login -method=${type} -path=my-path username=my-username

Configuration:

  password=<string>
      The password. ${variable ? `If omitted, it is read from COFFER_${variable},\n      or the CLI prompts for it.` : 'If omitted, the CLI prompts for it.'}

  username=<string>
      The name of the user.`;
