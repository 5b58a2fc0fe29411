import { strictCredentialGuard } from '@coffer/sdk';
import { freePort } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { CLIENT, OpenIdProvider } from '@coffer/testing/issuer';
import { configs } from './config.ts';
import type { Config } from './config.ts';
import { openJwt } from './jwt-world.fixture.ts';
import { withStoredSecrets } from './stored-secrets.ts';
import type { ConfigFields } from './config.path.ts';

describe('the connection test and stored secrets of the JWT auth method', () => {
  let provider: OpenIdProvider;
  let engine: OpenEngine;
  let settings: Readonly<Record<string, unknown>>;
  const secret = { oidc_client_secret: CLIENT.secret };
  const keep = { keep_stored_secrets: true };
  const stored = (): Promise<Config | undefined> => engine.mount.transact((view) => configs.get(view));
  const closedUrl = async (): Promise<string> => `http://127.0.0.1:${String(await freePort())}`;

  beforeAll(async () => {
    provider = await OpenIdProvider.open({ redirectUris: ['http://localhost:8250/oidc/callback'], people: {} });
    settings = { oidc_discovery_url: provider.url, oidc_client_id: CLIENT.id };
  });
  afterAll(() => provider.close());
  beforeEach(async () => {
    engine = await openJwt();
  });
  afterEach(() => engine.close());

  it('tests values without storing them', async () => {
    await engine.update('check', { ...settings, ...secret });
    await expect(engine.update('check', {})).rejects.toThrow('not configured');
  });

  it('fails for a provider that does not answer, also with skip_jwks_validation', async () => {
    const away = { oidc_discovery_url: await closedUrl(), skip_jwks_validation: true };
    await expect(engine.update('check', away)).rejects.toThrow('error checking oidc discovery URL');
    await engine.update('config', away);
    await expect(engine.update('check', {})).rejects.toThrow('error checking oidc discovery URL');
  });

  it('keeps the stored secret only on request', async () => {
    await engine.update('config', { ...settings, ...secret });
    await expect(engine.update('config', settings)).rejects.toThrow('must be set for OIDC');
    await engine.update('config', { ...settings, ...keep, default_role: 'staff' });
    expect(await stored()).toMatchObject({ clientSecret: CLIENT.secret, defaultRole: 'staff' });
  });

  it.each(['config', 'check'])('%s does not use the stored secret with another provider', async (path) => {
    await engine.update('config', { ...settings, ...secret });
    for (const change of [{ oidc_discovery_url: await closedUrl() }, { override_allowed_server_names: 'other' }])
      await expect(engine.update(path, { ...settings, ...keep, ...change })).rejects.toThrow(
        'oidc_client_secret must be sent again',
      );
  });

  it('keeps the Google service account while the provider is gsuite', async () => {
    await engine.update('config', { ...settings, ...secret });
    const base = (await stored()) as Config;
    const before = { ...base, provider: { provider: 'gsuite', gsuite_service_account: 'key' } };
    const kept = (wanted: Config['provider']): unknown =>
      withStoredSecrets({ ...base, provider: wanted }, secret as ConfigFields, before, strictCredentialGuard).provider;
    expect(kept({ provider: 'gsuite' })).toEqual(before.provider);
    expect(kept({})).toEqual({});
  });
});
