import { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { OldMount } from './mount.ts';
import { Moved } from './moved.ts';
import { MOUNT_TRANSLATORS } from './translators.ts';

const HOUR_NS = 3_600_000_000_000;

async function stepsOf(table: string, type: string, stored: Readonly<Record<string, object>>): Promise<Found[]> {
  const entries = new Entries({
    keys: Object.keys(stored).sort(),
    get: (key) => Promise.resolve(Buffer.from(JSON.stringify(stored[key]))),
    close: () => Promise.resolve(),
  });
  const translator = MOUNT_TRANSLATORS.find((one) => one.table === table && one.types.includes(type));
  const mount = { table, type, path: 'a/' } as unknown as OldMount;
  const found: Found[] = [];
  for await (const one of translator?.translate(entries, mount, new Moved(), undefined) ?? []) found.push(one);
  return found;
}

describe('mounts that have nothing but settings', () => {
  it('bring the settings of a directory', async () => {
    const stored = {
      config: { LDAP: { url: 'ldap://a', bindpass: 'b', ClientTLSKey: 'c' }, password_policy: 'long' },
      'role/app': { creation_ldif: 'dn: a', default_ttl: HOUR_NS },
    };
    expect(await stepsOf('mounts', 'ldap', stored)).toMatchObject([
      { path: 'a/config', body: { url: 'ldap://a', bindpass: 'b', client_tls_key: 'c', password_policy: 'long' } },
      { path: 'a/role/app', body: { creation_ldif: 'dn: a', default_ttl: 3600 } },
    ]);
  });

  it('bring the roles of a cluster of Kubernetes', async () => {
    expect(await stepsOf('mounts', 'kubernetes', { 'roles/app': { token_max_ttl: HOUR_NS } })).toMatchObject([
      { path: 'a/roles/app', body: { token_max_ttl: 3600 } },
    ]);
  });

  it('bring the restrictions of a certificate role', async () => {
    const web = { AllowedOrganizations: ['Blue'], OcspThisUpdateMaxAge: HOUR_NS, alias_metadata: { team: 'web' } };
    expect(await stepsOf('auth', 'cert', { 'cert/web': web })).toMatchObject([
      { body: { allowed_organizations: ['Blue'], ocsp_this_update_max_age: 3600, alias_metadata: { team: 'web' } } },
    ]);
  });

  it('bring the schedule of root rotation', async () => {
    const config = { url: 'ldap://a', rotation_period: HOUR_NS, rotation_policy: 'retry' };
    const found = await stepsOf('auth', 'ldap', { config });
    expect(found).toMatchObject([{ body: { url: 'ldap://a', rotation_period: 3600 }, external: true }]);
    expect(found[0]).not.toHaveProperty('body.rotation_policy');
  });

  it('tell the two configurations of Kerberos apart', async () => {
    const stored = { config: { keytab: 'a' }, 'config/ldap': { url: 'ldap://a', token_ttl: HOUR_NS } };
    expect(await stepsOf('auth', 'kerberos', stored)).toMatchObject([
      { path: 'auth/a/config/ldap', body: { url: 'ldap://a', token_ttl: 3600 } },
      { path: 'auth/a/config', body: { keytab: 'a' } },
    ]);
  });

  it('keep LDAP logins disabled until case-sensitive mappings are written', async () => {
    const stored = { config: { CaseSensitiveNames: true }, 'group/Ops': { Policies: ['deny'] } };
    expect(await stepsOf('auth', 'ldap', stored)).toMatchObject([
      { path: 'auth/a/config', body: { case_sensitive_names: true, token_bound_cidrs: ['192.0.2.0/32'] } },
      { path: 'auth/a/groups/Ops', restricts: true },
      { path: 'auth/a/config', body: { token_bound_cidrs: [] } },
    ]);
  });
});
