import { ApiError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { AccessFailure } from './access-failure.ts';
import { loginRefusal } from './login-refusal.ts';
import type { WorkloadLogin } from './workload-login.ts';

const LOGIN: WorkloadLogin = {
  workload: { namespace: 'shop', serviceAccount: 'web' },
  role: 'app',
  mountPath: 'kubernetes',
  audience: '',
  server: { address: 'http://coffer:8200' } as ClientSettings,
};

/** The answers are those of the server's login by service accounts. */
it.each([
  [400, 'invalid role name "app"', 'mistake', 'role not found: auth/kubernetes/role/app does not exist'],
  [403, 'service account name not authorized', 'denied', 'not authorized: auth/kubernetes/role/app does not allow'],
  [403, 'namespace not authorized', 'denied', 'not authorized: auth/kubernetes/role/app does not allow'],
  [
    403,
    'invalid audience (aud) claim: audience claim does not match any expected audience',
    'denied',
    'audience mismatch',
  ],
  [403, 'permission denied', 'denied', 'token review failed: Kubernetes did not confirm'],
  [500, 'failed to verify the service account', 'unavailable', 'token review failed: check auth/kubernetes/config'],
  [404, 'no handler for route', 'mistake', 'no auth method is enabled at auth/kubernetes'],
])('%i %j is a matter of %s: %s', (status, said, kind, expected) => {
  const refusal = loginRefusal(new ApiError({ method: 'POST', url: 'x', status }, [said], { errors: [said] }), LOGIN);
  expect(refusal.kind).toBe(kind);
  expect(refusal.message).toContain(expected);
  expect(refusal.message).toContain('service account shop/web');
});

it('looks at the beginning of what a server says without end', () => {
  const said = 'role '.repeat(20_000);
  const refusal = loginRefusal(new ApiError({ method: 'POST', url: 'x', status: 400 }, [said], undefined), LOGIN);
  expect(refusal.message).toContain('the login was rejected (400: role role');
  expect(refusal.message.length).toBeLessThan(2000);
  expect(new AccessFailure('missing', said).message).toHaveLength(4001);
});
