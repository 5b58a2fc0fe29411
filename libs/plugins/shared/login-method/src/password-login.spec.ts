import { LoginError } from './login-error.ts';
import type { LoginAnswer, LoginRequest, LoginSession } from './login-method.ts';
import { passwordLogin } from './password-login.ts';

const ANSWER: LoginAnswer = { data: null };

/** A session whose terminal answers "typed". */
function session(config: LoginSession['config'], mayAsk = true): LoginSession & { readonly sent: LoginRequest[] } {
  const sent: LoginRequest[] = [];
  return {
    path: 'people',
    apiUrl: 'http://127.0.0.1:8200/v1/',
    config,
    env: { USER: 'ann' },
    mayAsk,
    signal: new AbortController().signal,
    askHidden: () => Promise.resolve('typed'),
    tell: () => undefined,
    send: (request) => {
      sent.push(request);
      return Promise.resolve(ANSWER);
    },
    sent,
  };
}

describe('a login with a password', () => {
  const method = passwordLogin({ type: 'userpass', users: 'names' });

  it('sends the password, and all else that was given but the name', async () => {
    const given = session({ username: 'bob', password: 'pw', more: 'x' });
    expect(await method.login(given)).toBe(ANSWER);
    expect(given.sent).toEqual([{ method: 'PUT', path: 'auth/people/login/bob', body: { password: 'pw', more: 'x' } }]);
  });

  it('asks for a password that was not given, where it may', async () => {
    const asked = session({ username: 'bob', password: '' });
    await method.login(asked);
    expect(asked.sent[0]?.body).toEqual({ password: 'typed' });
    const refused = session({ username: 'bob' }, false);
    await expect(method.login(refused)).rejects.toThrow(LoginError);
    expect(refused.sent).toEqual([]);
  });

  it('takes the password from the environment only where the method says so', async () => {
    const env = { VAULT_LDAP_PASSWORD: 'of Vault' };
    const asked = { ...session({ username: 'bob' }, false), env };
    await expect(method.login(asked)).rejects.toThrow(LoginError);
    const other = passwordLogin({ type: 'ldap', users: 'names', variable: 'LDAP_PASSWORD' });
    await other.login(asked);
    await other.login({ ...asked, env: { ...env, COFFER_LDAP_PASSWORD: 'own' } });
    await other.login({ ...asked, config: { username: 'bob', password: 'given' } });
    expect(asked.sent.map(({ body }) => (body as { password: string }).password)).toEqual(['of Vault', 'own', 'given']);
  });

  it('takes the name of the user at the terminal only where the method says so', async () => {
    await expect(method.login(session({}))).rejects.toThrow("'username' must be specified");
    const asked = session({});
    await passwordLogin({ type: 'ldap', users: 'names', defaultUser: (env) => env.USER }).login(asked);
    expect(asked.sent[0]?.path).toBe('auth/people/login/ann');
  });
});
