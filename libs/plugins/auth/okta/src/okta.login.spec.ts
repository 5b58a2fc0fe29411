import type { LoginAnswer, LoginRequest } from '@coffer/login-method';
import { oktaLoginPolling } from './okta.login.ts';

describe('coffer login -method=okta', () => {
  it('prints the number of a push challenge once, and asks for it by the nonce of the login', async () => {
    const sent: LoginRequest[] = [];
    const told: string[] = [];
    const approved = Promise.withResolvers<LoginAnswer>();
    const login = oktaLoginPolling(1).login({
      path: 'corp',
      apiUrl: 'http://127.0.0.1:8200/v1/',
      config: { username: 'ann', password: 'pw' },
      env: {},
      mayAsk: false,
      signal: new AbortController().signal,
      askHidden: () => Promise.resolve(''),
      tell: (line) => {
        told.push(line);
        approved.resolve({ data: null });
      },
      send: (request) => {
        sent.push(request);
        if (request.method === 'PUT') return approved.promise;
        return sent.length < 3 ? Promise.reject(new Error('404')) : Promise.resolve({ data: { correct_answer: 42 } });
      },
    });
    expect(await login).toEqual({ data: null });
    const verify = `auth/corp/verify/${(sent[0]?.body as { readonly nonce: string }).nonce}`;
    expect(sent.map(({ path }) => path)).toEqual(['auth/corp/login/ann', verify, verify]);
    expect(told).toEqual(['In Okta Verify, tap the number 42']);
  });
});
