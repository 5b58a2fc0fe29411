import type { ClientSettings } from '@coffer/api-client';
import type { Stored } from '../cluster/cluster.ts';
import { loginOf } from './login-of.ts';
import type { SyncedSecret } from './synced-secret.ts';

const OWN = { address: 'https://coffer:8200' } as ClientSettings;
const login = (more: Partial<SyncedSecret['spec']>) =>
  loginOf(
    {
      metadata: { name: 'app', namespace: 'shop' },
      spec: { path: 'secret/app', role: 'app', ...more },
    } as Stored<SyncedSecret>,
    OWN,
  );

it('gives no server that a resource names a token for the API server', () => {
  const address = 'https://elsewhere:8200';
  expect(() => login({ address })).toThrow('spec.audience is required');
  expect(() => login({ address, audience: '' })).toThrow('spec.audience is required');
  expect(login({ address, audience: 'vault' })).toMatchObject({ audience: 'vault', server: { address } });
  expect(login({})).toMatchObject({ audience: '', server: OWN });
});
