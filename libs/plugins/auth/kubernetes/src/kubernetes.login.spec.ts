import { LoginError } from '@coffer/login-method';
import type { LoginRequest, LoginSession } from '@coffer/login-method';
import { kubernetesLogin } from './kubernetes.login.ts';

/** What is sent by a login outside of a pod, whose terminal answers "typed". */
async function sentBy(config: LoginSession['config'], mayAsk = true): Promise<readonly LoginRequest[]> {
  const sent: LoginRequest[] = [];
  await kubernetesLogin.login({
    path: 'cluster',
    apiUrl: 'http://127.0.0.1:8200/v1/',
    config,
    env: {},
    mayAsk,
    signal: new AbortController().signal,
    askHidden: () => Promise.resolve('typed'),
    tell: () => undefined,
    send: (request) => {
      sent.push(request);
      return Promise.resolve({ data: null });
    },
  });
  return sent;
}

describe('coffer login -method=kubernetes', () => {
  it('sends the token that was given, or asks for one', async () => {
    const request = { method: 'PUT', path: 'auth/cluster/login' };
    expect(await sentBy({ role: 'web', jwt: 'a.b.c\n' })).toEqual([
      { ...request, body: { role: 'web', jwt: 'a.b.c' } },
    ]);
    expect(await sentBy({ role: 'web' })).toEqual([{ ...request, body: { role: 'web', jwt: 'typed' } }]);
  });

  it('needs a role, and a token where nobody may be asked', async () => {
    await expect(sentBy({ jwt: 'a.b.c' })).rejects.toThrow(LoginError);
    await expect(sentBy({ role: 'web' }, false)).rejects.toThrow("'jwt' not supplied");
  });
});
