import { openEngine } from '@coffer/testing';
import type { EntityView } from '@coffer/sdk';
import { PkiEngine } from '../pki.engine.ts';

const EC = { key_type: 'ec' };
const APP = '{{identity.entity.aliases.a1.metadata.app}}';

/** An entity whose login said `app`. */
const entityOf = (app: string): EntityView => ({
  id: 'e',
  name: 'ann',
  metadata: {},
  aliases: [{ id: 'a', mountAccessor: 'a1', name: 'ann', metadata: { app }, customMetadata: {} }],
  groups: [],
  policies: [],
});

/** Issues by a role to somebody whose login said `app`. */
async function issuing(app: string, role: Readonly<Record<string, unknown>>) {
  const engine = await openEngine(new PkiEngine());
  await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
  await engine.update('roles/r', { ttl: '1h', require_cn: false, ...EC, ...role });
  return (sent: Readonly<Record<string, unknown>>) =>
    engine.update('issue/r', sent, { caller: { entity: () => entityOf(app), displayName: `jwt-${app}` } });
}

describe('a certificate for what the identity says', () => {
  const uris = { allowed_uri_sans: `spiffe://x/${APP}`, allowed_uri_sans_template: true };
  const domains = { allowed_domains: `${APP}.example.com`, allowed_domains_template: true, allow_glob_domains: true };

  it('is for that, and for nobody else where the value is a pattern', async () => {
    expect(await (await issuing('web', uris))({ uri_sans: 'spiffe://x/web' })).toBeDefined();
    const byUri = await issuing('*', uris);
    for (const uri of ['spiffe://x/payroll', 'spiffe://x/*'])
      await expect(byUri({ uri_sans: uri })).rejects.toThrow('URI Subject Alternative Names');
    const byDomain = await issuing('*', { ...domains, allow_bare_domains: true });
    for (const name of ['payroll.example.com', '*.example.com'])
      await expect(byDomain({ common_name: name })).rejects.toThrow('not allowed by this role');
  });

  it('is for all that the pattern stands for where the role says so', async () => {
    const role = { ...uris, ...domains, allow_globs_in_identity_templates: true };
    const issue = await issuing('pay*', role);
    expect(await issue({ common_name: 'payroll.example.com', uri_sans: 'spiffe://x/payroll' })).toBeDefined();
    await expect(issue({ uri_sans: 'spiffe://x/web' })).rejects.toThrow('not valid for this role');
  });

  it('is for no name that the name of the token is a pattern of', async () => {
    const issue = await issuing('*.com', { allow_token_displayname: true, allow_glob_domains: true });
    await expect(issue({ common_name: 'jwt-bank.com' })).rejects.toThrow('not allowed by this role');
  });
});
