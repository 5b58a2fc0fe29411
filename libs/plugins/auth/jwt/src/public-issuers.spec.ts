import { openJwt, pem } from './jwt-world.fixture.ts';

const GITHUB = 'https://token.actions.githubusercontent.com';

/** What becomes of a role for tokens of an issuer. */
async function roleFor(issuer: string, role: Readonly<Record<string, unknown>>): Promise<string> {
  const engine = await openJwt();
  await engine.update('config', { jwt_validation_pubkeys: [pem], bound_issuer: issuer });
  const sent = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault', ...role };
  return engine.update('role/ci', sent).then(
    () => 'stored',
    (error: unknown) => (error as Error).message,
  );
}

describe('roles for issuers whose tokens anybody can get', () => {
  it.each([
    {},
    { bound_claims: { ref: 'refs/heads/main' } },
    { bound_claims: { repository: [] } },
    { bound_claims: { enterprise: '' } },
    { bound_claims: { job_workflow_ref: 'acme/ci/.github/workflows/deploy.yml@refs/heads/main' } },
    { bound_claims: { sub: '*' }, bound_claims_type: 'glob' },
    { bound_claims: { sub: 'repo:acme*' }, bound_claims_type: 'glob' },
    { bound_claims: { sub: 'repo:*/app:ref:refs/heads/main' }, bound_claims_type: 'glob' },
    { bound_claims: { repository_owner: 'acme*' }, bound_claims_type: 'glob' },
    { bound_claims: { repository: ['acme/app', '*/app'] }, bound_claims_type: 'glob' },
  ])('are refused where they let in everybody: %j', async (role) => {
    expect(await roleFor(GITHUB, role)).toContain('would admit anyone with an account at GitHub Actions');
  });

  it.each([
    { bound_subject: 'repo:acme/app:ref:refs/heads/main' },
    { bound_claims: { repository: 'acme/app' } },
    { bound_claims: { '/repository_owner_id': '1234' } },
    { bound_claims: { sub: 'repo:acme/*' }, bound_claims_type: 'glob' },
    { bound_claims: { repository: 'acme/*', ref: '*' }, bound_claims_type: 'glob' },
  ])('are stored where they name an owner: %j', async (role) => {
    expect(await roleFor(GITHUB, role)).toBe('stored');
  });

  it('may have any bounds for other issuers, such as a GitLab of one’s own', async () => {
    expect(await roleFor('https://gitlab.acme.example', {})).toBe('stored');
    expect(await roleFor('https://gitlab.com', {})).toContain('GitLab.com');
    expect(await roleFor('https://gitlab.com', { bound_claims: { namespace_path: 'acme' } })).toBe('stored');
  });

  it('must be bound to something for browsers, too', async () => {
    const people = { role_type: 'oidc', allowed_redirect_uris: 'http://localhost:8250/oidc/callback' };
    expect(await roleFor('https://gitlab.com', people)).toContain('anyone with an account at GitLab.com');
    for (const claims of [
      { email_verified: true },
      { iss: 'https://gitlab.com' },
      { email: ['a@acme.example', '*'] },
    ]) {
      const loose = { ...people, bound_claims: claims, bound_claims_type: 'email' in claims ? 'glob' : 'string' };
      expect(await roleFor('https://gitlab.com', loose)).toContain('anyone with an account at GitLab.com');
    }
    const bound = { ...people, bound_claims: { groups_direct: 'acme' } };
    expect(await roleFor('https://gitlab.com', bound)).toBe('stored');
    expect(await roleFor('https://gitlab.acme.example', people)).toBe('stored');
  });

  it('send no browser to an issuer that was named after the role', async () => {
    const engine = await openJwt();
    await engine.update('role/people', { user_claim: 'sub', allowed_redirect_uris: 'http://localhost:8250/' });
    const client = { oidc_client_id: 'a', oidc_client_secret: 'b', skip_jwks_validation: true };
    await engine.update('config', {
      oidc_discovery_url: 'http://127.0.0.1:9',
      bound_issuer: 'https://gitlab.com',
      ...client,
    });
    const begun = engine.update('oidc/auth_url', { role: 'people', redirect_uri: 'http://localhost:8250/' });
    await expect(begun).rejects.toThrow('would admit anyone');
  });

  it('let nobody in where the issuer was named after the role', async () => {
    const engine = await openJwt();
    await engine.update('role/ci', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault' });
    await engine.update('config', { jwt_validation_pubkeys: [pem], bound_issuer: GITHUB });
    await expect(engine.update('login', { role: 'ci', jwt: 'a.b.c' })).rejects.toThrow('would admit anyone');
  });
});
