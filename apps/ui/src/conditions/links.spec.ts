import { screenOf } from './links.ts';

it.each([
  ['sync-failing', 'sys/sync/destinations/gh/prod', '/ui/sync?destination=gh/prod&namespace=a%2Fb'],
  ['owner-lost-access', 'sys/sync/destinations/gh/prod/associations', '/ui/sync?destination=gh/prod&namespace=a%2Fb'],
  ['secret-rotation-failing', 'sys/secrets/rotations/', '/ui/rotations?namespace=a%2Fb'],
  ['former-value-in-use', 'sys/secrets/rotations/', '/ui/rotations?namespace=a%2Fb'],
  ['former-value-not-revoked', 'sys/secrets/rotations/', '/ui/rotations?namespace=a%2Fb'],
  ['owner-lost-access', 'sys/secrets/rotations/', '/ui/rotations?namespace=a%2Fb'],
  ['any', 'db?#/', '/ui/engine/db%3F%23/?namespace=a%2Fb'],
  ['any', 'auth/ldap/config', '/ui/engine/auth/ldap/?namespace=a%2Fb'],
  ['any', 'audit-pki/', '/ui/engine/audit-pki/?namespace=a%2Fb'],
  ['audit-failing', '', '/ui/audit-devices?namespace=a%2Fb'],
  ['any', 'db/creds/app', '/ui/engines?namespace=a%2Fb'],
  ['node-sealed', '', undefined],
])('links %s at "%s" to its screen', (code, path, href) => {
  expect(screenOf({ code, namespace: 'a/b/', path }, ['sys/', 'auth/ldap/'])?.href).toBe(href);
});
