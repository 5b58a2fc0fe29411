import { coerceFields } from '@coffer/sdk';
import { describeEngine } from '@coffer/testing';
import { dearCertificate } from '@coffer/testing/certificates';
import { TestIssuer } from '@coffer/testing/issuer';
import { configFields } from './config.path.ts';
import { JwtMethod } from './jwt.engine.ts';
import { loginWith, openJwt, pem, tokenFor, withRole } from './jwt-world.fixture.ts';

describeEngine('jwt', new JwtMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('config', { jwt_validation_pubkeys: [pem] });
    await engine.update('role/plain', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault' });
  },
  // For a mount with an OpenID provider: `oidc.spec.ts` has one.
  unanswered: ['oidc/auth_url'],
});

describe('jwt', () => {
  it('logs in who shows a token of the issuer', async () => {
    const engine = await withRole({ token_policies: 'dev', claim_mappings: { '/team/name': 'team' } });
    expect(await loginWith(engine, { team: { name: 'core' } })).toMatchObject({
      displayName: 'ann',
      policies: ['dev'],
      metadata: { role: 'app', team: 'core' },
      alias: { name: 'ann', metadata: { role: 'app', team: 'core' } },
      groupAliases: [],
    });
  });

  it.each([
    { bound_subject: 'bob' },
    { bound_audiences: 'other' },
    { bound_claims: { team: 'ops' } },
    { user_claim: 'email' },
    { role_type: 'oidc', allowed_redirect_uris: 'https://app.example' },
  ])('ends a login that waits for MFA, and renewals, when its role gets %j', async (change) => {
    const engine = await withRole();
    const response = await engine.update('login', { role: 'app', jwt: tokenFor(engine) });
    await engine.update('role/app', { role_type: 'jwt', token_ttl: '1h' });
    expect(await engine.renewLogin(response, { isWaiting: true })).toBeDefined();
    await engine.update('role/app', { role_type: 'jwt', ...change });
    await expect(engine.renewLogin(response, { isWaiting: true })).rejects.toThrow('log in again');
    await expect(engine.renewLogin(response)).rejects.toMatchObject({ code: 'bad-request' });
  });

  it('keeps limits that are sent by their deprecated names beside empty ones', async () => {
    const older = { bound_cidrs: '10.1.0.0/16', num_uses: 2, max_ttl: 60 };
    const empty = { token_bound_cidrs: [], token_num_uses: 0, token_max_ttl: 0 };
    const engine = await withRole({ ...older, ...empty, token_bound_cidrs: '' });
    const kept = { token_bound_cidrs: ['10.1.0.0/16'], token_num_uses: 2, token_max_ttl: 60 };
    expect((await engine.read('role/app'))?.data).toMatchObject(kept);
    await engine.update('role/app', { role_type: 'jwt', ...empty });
    expect((await engine.read('role/app'))?.data).toMatchObject(empty);
  });

  it('maps booleans and numbers to their text, and no lists', async () => {
    const engine = await withRole({ claim_mappings: { email_verified: 'verified', level: 'level' } });
    const { metadata } = (await loginWith(engine, { email_verified: false, level: 1.5 })) ?? {};
    expect(metadata).toEqual({ role: 'app', verified: 'false', level: '1.5' });
    await expect(loginWith(engine, { level: [1] })).rejects.toThrow("error converting claim 'level' to string");
  });

  it('warns of unsupported_critical_cert_extensions, and reads a configuration stored without them', async () => {
    const engine = await withRole({}, { jwt_validation_pubkeys: [pem], unsupported_critical_cert_extensions: '1.2.3' });
    const shown = async (): Promise<unknown> =>
      (await engine.read('config'))?.data?.unsupported_critical_cert_extensions;
    const { warnings } = coerceFields(configFields, {}, { unsupported_critical_cert_extensions: '1.2.3' }, false);
    expect(warnings).toEqual([expect.stringContaining('"unsupported_critical_cert_extensions" has no effect')]);
    expect(await shown()).toEqual(['1.2.3']);
    await engine.mount.transact(async (view) =>
      view.putJson('config', {
        ...(await view.getJson<object>('config')),
        ignoredExtensions: undefined,
        unusedCaPem: undefined,
      }),
    );
    expect(await shown()).toEqual([]);
    expect((await engine.read('config'))?.data?.jwks_ca_pem).toBe('');
  });

  it('keeps a jwks_ca_pem that comes without jwks_url, and warns of it', async () => {
    const engine = await openJwt();
    await engine.update('config', { jwt_validation_pubkeys: [pem], jwks_ca_pem: 'unused' });
    expect(engine.warnings).toContain('"jwks_ca_pem" has no effect without jwks_url');
    expect((await engine.read('config'))?.data?.jwks_ca_pem).toBe('unused');
  });

  it('takes the role of the configuration where none is named', async () => {
    const engine = await withRole({}, { jwt_validation_pubkeys: [pem], default_role: 'App' });
    expect((await engine.update('login', { jwt: tokenFor(engine) }))?.login?.role).toBe('app');
    const roleAt = (path: string) => engine.withType((type, own) => type.loginRole?.(own, {}, path, engine.mount.view));
    // A login with a browser has its role in its state.
    expect([await roleAt('login'), await roleAt('oidc/callback')]).toEqual(['app', undefined]);
  });

  it('says what is missing before it looks at the token', async () => {
    const engine = await openJwt();
    await expect(engine.update('login', { jwt: 'a.b.c' })).rejects.toThrow('could not load configuration');
    await engine.update('config', { jwt_validation_pubkeys: [pem] });
    await expect(engine.update('login', { jwt: 'a.b.c' })).rejects.toThrow('missing role');
    await expect(engine.update('login', { role: 'x', jwt: 'a.b.c' })).rejects.toThrow('role "x" could not be found');
  });

  it('wants issuer, subject, audience, algorithm and times that it was told', async () => {
    const config = { jwt_validation_pubkeys: [pem], bound_issuer: 'https://i.example', jwt_supported_algs: 'RS256' };
    const engine = await withRole({ bound_subject: 'ann', clock_skew_leeway: -1 }, config);
    const right = { iss: 'https://i.example' };
    expect(await loginWith(engine, right)).toBeDefined();
    await expect(loginWith(engine, {})).rejects.toThrow('invalid issuer (iss) claim');
    await expect(loginWith(engine, { ...right, sub: 'bob' })).rejects.toThrow('invalid subject (sub) claim');
    await expect(loginWith(engine, { ...right, aud: 'x' })).rejects.toThrow('invalid audience (aud) claim');
    await expect(loginWith(engine, { ...right, exp: engine.clock.nowMs() / 1000 - 1 })).rejects.toThrow('is expired');
    await engine.update('config', { ...config, jwt_supported_algs: 'ES256' });
    await expect(loginWith(engine, right)).rejects.toThrow('signed with unexpected algorithm');
  });

  it('wants an audience of the role for tokens that have one', async () => {
    const engine = await withRole({ bound_audiences: '', bound_subject: 'ann' });
    expect(await loginWith(engine, { aud: undefined })).toBeDefined();
    for (const aud of ['vault', ['x'], 7])
      await expect(loginWith(engine, { aud })).rejects.toThrow('no audiences bound to the role');
  });

  it('gives groups to identity, whether the claim is a list or one text', async () => {
    const engine = await withRole({ groups_claim: 'groups' });
    expect((await loginWith(engine, { groups: ['a', '', 'b'] }))?.groupAliases).toEqual(['a', 'b']);
    expect((await loginWith(engine, { groups: 'a b' }))?.groupAliases).toEqual(['a b']);
    await expect(loginWith(engine, { groups: [1] })).rejects.toThrow('value 1 in groups claim');
    await expect(loginWith(engine)).rejects.toThrow('"groups" claim not found in token');
  });

  it('takes apart groups of a provider that writes them as one text', async () => {
    const config = { jwt_validation_pubkeys: [pem], provider_config: { provider: 'secureauth' } };
    const engine = await withRole({ groups_claim: 'groups' }, config);
    expect((await loginWith(engine, { groups: 'a,b' }))?.groupAliases).toEqual(['a', 'b']);
    for (const provider of ['gsuite', 7, undefined])
      await expect(engine.update('config', { ...config, provider_config: { provider, x: 1 } })).rejects.toThrow(
        'invalid provider_config',
      );
  });

  it('lets in from the bound addresses only', async () => {
    const engine = await withRole({ token_bound_cidrs: '10.0.0.0/8' });
    const login = engine.update('login', { role: 'app', jwt: tokenFor(engine) }, { remoteAddress: '192.168.0.1' });
    await expect(login).rejects.toMatchObject({ status: 403 });
  });

  it('fills policies from claims where the role says so', async () => {
    const engine = await withRole({ token_policies: 'own-{{.sub}},{{.team}}', token_policies_template_claims: true });
    expect((await loginWith(engine, { team: '' }))?.policies).toEqual(['own-ann']);
    await expect(loginWith(engine)).rejects.toMatchObject({ status: 400 });
    const broken = { role_type: 'jwt', token_policies: '{{', token_policies_template_claims: true };
    await expect(engine.update('role/app', broken)).rejects.toThrow('failed to parse template policy [0]');
  });

  it('renews logins by the role as it is now, and none without it', async () => {
    const engine = await withRole();
    const login = await engine.update('login', { role: 'app', jwt: tokenFor(engine) });
    await engine.update('role/app', { role_type: 'jwt', ttl: '1h' });
    expect((await engine.renewLogin(login))?.parameters.ttlSeconds).toBe(3600);
    await engine.delete('role/app');
    await expect(engine.renewLogin(login)).rejects.toThrow('role app does not exist');
  });

  it('renews no login of an issuer that was replaced', async () => {
    const known = { jwt_validation_pubkeys: [pem] };
    const engine = await withRole({}, { ...known, bound_issuer: 'https://a.example' });
    const jwt = tokenFor(engine, { iss: 'https://a.example' });
    const login = await engine.update('login', { role: 'app', jwt });
    await engine.update('config', { ...known, bound_issuer: 'https://a.example', default_role: 'app' });
    expect(await engine.renewLogin(login)).toBeDefined();
    await engine.update('config', { ...known, bound_issuer: 'https://b.example' });
    await expect(engine.renewLogin(login)).rejects.toThrow('issuer has changed since the login: log in again');
  });

  it('never shows the secret of the client', async () => {
    const issuer = await TestIssuer.open();
    const engine = await openJwt();
    const config = { oidc_discovery_url: issuer.url, oidc_client_id: 'vault', oidc_client_secret: 'hidden-one' };
    await engine.update('config', config);
    expect(JSON.stringify(await engine.read('config'))).not.toContain('hidden-one');
    issuer.close();
  });
});

describe('the issuer of a mount', () => {
  let issuer: TestIssuer;

  beforeEach(async () => {
    issuer = await TestIssuer.open();
  });

  afterEach(() => {
    issuer.close();
  });

  it.each([
    [[dearCertificate()], 'jwt_validation_pubkeys: the public key is too expensive'],
    [Array.from({ length: 101 }, () => pem), '"jwt_validation_pubkeys": more than 100 items'],
  ])('has no keys that strangers could stop a node with', async (keys, text) => {
    const engine = await openJwt();
    await expect(engine.update('config', { jwt_validation_pubkeys: keys })).rejects.toThrow(text);
  });

  it.each(['oidc_discovery_url', 'jwks_url', 'jwks_pairs'])('is known by %s', async (field) => {
    const pair = { jwks_url: issuer.keysUrl };
    const sent = { oidc_discovery_url: issuer.url, jwks_url: issuer.keysUrl, jwks_pairs: JSON.stringify([pair]) };
    const engine = await withRole({}, { [field]: sent[field as keyof typeof sent] });
    const login = () =>
      engine.update('login', { role: 'app', jwt: issuer.token({ sub: 'ann', aud: 'vault' }, engine.clock.nowMs()) });
    expect((await login())?.login).toBeDefined();
    issuer.rotate('next');
    expect((await login())?.login).toBeDefined();
    issuer.mood = 'failing';
    await engine.clock.advance(600_000);
    expect((await login())?.login).toBeDefined();
  });

  it('may be away when another node takes the lead', async () => {
    const engine = await withRole({}, { jwks_url: issuer.keysUrl });
    const sent = { role: 'app', jwt: issuer.token({ sub: 'ann', aud: 'vault' }, engine.clock.nowMs()) };
    await engine.update('login', sent);
    issuer.mood = 'failing';
    const next = await engine.takenOver();
    expect((await next.update('login', sent))?.login).toBeDefined();
    await next.update('config', { jwks_url: issuer.keysUrl, skip_jwks_validation: true });
    await expect(next.update('login', sent)).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining('the server responded with status 500') as unknown,
    });
  });

  it('is asked before it is stored, unless the operator says otherwise', async () => {
    const engine = await openJwt();
    issuer.mood = 'failing';
    const sent = { jwks_url: issuer.keysUrl };
    await expect(engine.update('config', sent)).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining('error checking jwks URL') as unknown,
    });
    const response = await engine.update('config', { ...sent, skip_jwks_validation: true });
    expect(response?.warnings?.join()).toContain('error checking jwks URL');
    expect((await engine.read('config'))?.data).toMatchObject({ status: 'invalid', jwks_url: issuer.keysUrl });
    issuer.mood = 'well';
    expect((await engine.read('config'))?.data).toMatchObject({ status: 'valid' });
  });

  it('is asked for each of several key sets', async () => {
    const engine = await openJwt();
    const jwks_pairs = [{ jwks_url: issuer.keysUrl }, { jwks_url: `${issuer.url}/elsewhere` }];
    await expect(engine.update('config', { jwks_pairs })).rejects.toThrow('not a JSON Web Key Set');
    for (const wrong of ['{', [{}], [null], [{ jwks_url: issuer.keysUrl, jwks_ca_pem: 7 }]])
      await expect(engine.update('config', { jwks_pairs: wrong })).rejects.toThrow('jwks_pairs: expected objects');
  });

  it('is another one as soon as the configuration is', async () => {
    const engine = await withRole({}, { jwks_url: issuer.keysUrl });
    const token = issuer.token({ sub: 'ann', aud: 'vault' }, engine.clock.nowMs());
    await engine.update('login', { role: 'app', jwt: token });
    await engine.update('config', { jwt_validation_pubkeys: [pem] });
    await expect(engine.update('login', { role: 'app', jwt: token })).rejects.toThrow('no known key');
  });
});
