import { TestIssuer, issuerKey, signedToken } from '@coffer/testing/issuer';
import { configs } from '../config.ts';
import { JwtMount } from '../jwt-mount.ts';
import { openJwt } from '../jwt-world.fixture.ts';
import { roles } from '../role.ts';
import { Provider } from './provider.ts';

describe('the address of a login', () => {
  it.each(['javascript:alert(1)//', 'file:///etc/passwd', 'data:text/html,x', 'login', 'https://'])(
    'is refused where the provider says %s',
    async (address) => {
      const issuer = await TestIssuer.open();
      issuer.endpoints = { authorization_endpoint: address };
      const engine = await openJwt();
      const client = { oidc_client_id: 'coffer', oidc_client_secret: 'secret' };
      await engine.update('config', { oidc_discovery_url: issuer.url, ...client });
      await engine.update('role/app', { user_claim: 'sub', allowed_redirect_uris: 'http://localhost/' });
      const asked = engine.update('oidc/auth_url', { role: 'app', redirect_uri: 'http://localhost/' });
      await expect(asked).rejects.toThrow("the provider's authorization_endpoint is not an http or https URL");
      issuer.close();
    },
  );

  it('is the query alone, with a warning, where the provider names no endpoint', async () => {
    const issuer = await TestIssuer.open();
    issuer.endpoints = { authorization_endpoint: '' };
    const engine = await openJwt();
    await engine.update('config', {
      oidc_discovery_url: issuer.url,
      oidc_client_id: 'coffer',
      oidc_client_secret: 's',
    });
    await engine.update('role/app', { user_claim: 'sub', allowed_redirect_uris: 'http://localhost/' });
    const begun = await engine.update('oidc/auth_url', { role: 'app', redirect_uri: 'http://localhost/' });
    issuer.close();
    expect(begun?.data?.auth_url).toMatch(/^\?client_id=coffer&/);
    expect(engine.warnings).toContainEqual(expect.stringContaining('no authorization_endpoint'));
  });
});

describe('the token of a provider', () => {
  let issuer: TestIssuer;
  let nowMs: number;
  let judge: (claims: Readonly<Record<string, unknown>>, nonce?: string) => Promise<unknown>;

  beforeAll(async () => {
    issuer = await TestIssuer.open();
    const engine = await openJwt();
    const client = { oidc_client_id: 'coffer', oidc_client_secret: 'secret' };
    await engine.update('config', { oidc_discovery_url: issuer.url, ...client });
    await engine.update('role/app', { user_claim: 'sub', allowed_redirect_uris: 'http://localhost/', max_age: '1h' });
    const [config, role] = [await configs.get(engine.mount.view), await roles.get(engine.mount.view, 'app')];
    if (!config || !role) throw new Error('both were written');
    const provider = new Provider(config, new JwtMount(engine.mount));
    nowMs = engine.clock.nowMs();
    const usual = { sub: 'ann', aud: 'coffer', nonce: 'n', auth_time: nowMs / 1000 - 60 };
    judge = (claims, nonce = 'n') => provider.byIdToken(role, issuer.token({ ...usual, ...claims }, nowMs), nonce);
  });

  afterAll(() => {
    issuer.close();
  });

  it.each([{}, { azp: 'coffer' }, { aud: ['coffer', 'other'], azp: 'coffer' }, { aud: 'other', azp: 'coffer' }])(
    'is good for this client: %j',
    async (claims) => {
      expect(await judge(claims)).toMatchObject({ sub: 'ann' });
    },
  );

  it.each([
    [{ aud: 'other' }, 'not for this client'],
    [{ aud: undefined }, 'not for this client'],
    [{ aud: ['coffer', 'other'] }, 'several audiences'],
    [{ aud: ['other', 'third'], azp: 'coffer' }, 'not for this client'],
    [{ azp: 'other' }, 'invalid authorized party'],
    [{ aud: 'other', azp: null }, 'not for this client'],
    [{ iss: 'https://other.example' }, 'invalid issuer'],
    [{ nonce: 'other' }, 'invalid id_token nonce'],
    [{ nonce: undefined }, 'invalid id_token nonce'],
    [{ sub: undefined }, 'invalid subject'],
    [{ sub: '' }, 'invalid subject'],
    [{ exp: 1 }, 'token is expired'],
    [{ auth_time: undefined }, 'beyond max age'],
    [{ auth_time: 1 }, 'beyond max age'],
  ])('is refused with %j', async (claims, message) => {
    await expect(judge(claims)).rejects.toThrow(message);
  });

  it('is refused where somebody else has signed it', async () => {
    const forged = signedToken({ sub: 'ann', aud: 'coffer', iss: issuer.url }, { ...issuerKey('first'), id: 'first' });
    issuer.token = () => forged;
    await expect(judge({})).rejects.toThrow('no known key');
  });
});
