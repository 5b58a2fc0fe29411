import { signInOnly } from './sign-in-only.ts';

it.each([
  ['active', 'identity/oidc/provider/default/authorize?client_id=a', 'sessions'],
  ['end', 'auth/token/revoke-self', 'sessions'],
  ['begin', 'auth/corp/ldap/login/ann', 'sessions'],
  ['none', 'identity/oidc/provider/default/application?client_id=a', 'sessions'],
  ['none', 'identity/mfa/method/totp/self-enroll', 'sessions'],
  ['none', 'identity/mfa/method/totp/admin-generate', 'others'],
  ['active', 'auth/token/create', 'others'],
  ['active', 'auth/userpass/users/login', 'others'],
  ['active', 'identity/oidc/provider/default?/authorize', 'others'],
  ['active', 'sys/internal/ui/mounts/secret', 'others'],
  ['none', 'secret/data/a', 'others'],
])('passes a request "%s" for %s to the %s', (purpose, path, expected) => {
  const served: string[] = [];
  const serve = signInOnly(
    () => void served.push('sessions'),
    () => void served.push('others'),
  );
  serve({ url: `/ui/v1/${path}`, headers: { 'x-coffer-session': purpose } } as never, {} as never, {} as never);
  expect(served).toEqual([expected]);
});
