import type { JsonObject } from '@coffer/sdk';
import { checkImportSource } from '../upgrade-check.ts';

const connection = (place: string): JsonObject => ({
  connection_details: { username: 'keeper', connection_url: `postgresql://{{username}}:{{password}}@${place}` },
});
const BIND = { url: 'ldaps://dc.example.com', binddn: 'cn=svc,dc=example,dc=com' };

const RESPONSES: Readonly<Record<string, JsonObject>> = {
  'sys/mounts': { 'db/': { type: 'database' }, 'ldap/': { type: 'ldap' } },
  'sys/auth': { 'ldap/': { type: 'ldap' } },
  'db/config/': { keys: ['shop', 'billing', 'elsewhere'] },
  'db/config/shop': connection('db.example.com/shop'),
  'db/config/billing': connection('DB.example.com/billing'),
  'db/config/elsewhere': connection('other.example.com/shop'),
  'db/static-roles/': { keys: ['a', 'b', 'c'] },
  'db/static-roles/a': { db_name: 'shop', username: 'app' },
  'db/static-roles/b': { db_name: 'billing', username: 'app' },
  'db/static-roles/c': { db_name: 'elsewhere', username: 'app' },
  'ldap/config': { ...BIND, rotation_period: 3600 },
  'auth/ldap/config': { ...BIND, binddn: 'CN=svc, DC=example, DC=com' },
};

it('lists what is rotated and shares its account, but no connections that only share one', async () => {
  const report = await checkImportSource((_, path) => {
    const data = RESPONSES[path];
    return Promise.resolve(data ? { status: 200, data } : { status: 404, errors: [] });
  });
  const shared = report.changed_objects.filter(({ code }) => code === 'shared-account');
  expect(shared.map(({ path, detail }) => `${path} ${detail}`)).toEqual([
    'db/static-roles/a also used by db/static-roles/b',
    'db/static-roles/b also used by db/static-roles/a',
    'ldap/config also used by auth/ldap/config',
  ]);
});
