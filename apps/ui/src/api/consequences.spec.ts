import { consequenceOf } from './consequences.ts';

it.each([
  ['DELETE pki/root', 'Delete'],
  ['POST sys/seal', 'Seal'],
  ['POST sys/replication/dr/primary/enable', 'Enable'],
  ['POST sys/replication/performance/secondary/enable', 'Replace all data'],
  ['POST sys/storage/raft/remove-peer', 'Change the cluster'],
  ['POST sys/leases/revoke-prefix/database/', 'Revoke'],
  ['POST auth/approle/role/a/secret-id/destroy', 'Destroy'],
  ['POST transit/keys/a/trim', 'Destroy'],
  ['POST aws/config/rotate-root', 'Rotate'],
  ['POST {database}/rotate-role/{name}', 'Rotate'],
  ['POST sys/rotate/config', undefined],
  ['POST {kv}/data/{path}', undefined],
  ['POST auth/oidc/role/people', undefined],
  ['GET pki/certs/revoked', undefined],
])('confirms %s with %s', (request, action) => {
  expect(consequenceOf(request)?.action).toBe(action);
});
