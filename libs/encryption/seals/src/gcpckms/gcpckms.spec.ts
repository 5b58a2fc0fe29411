import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describeKeyService } from '@coffer/testing';
import { GoogleCloud } from '@coffer/testing/clouds';
import { openSeal } from '../options.fixture.ts';
import { gcpckms } from './gcpckms.seal.ts';

const place = { project: 'p', region: 'global', key_ring: 'r', crypto_key: 'unseal' };
const KEY = 'projects/p/locations/global/keyRings/r/cryptoKeys/unseal';

describe('seal "gcpckms"', () => {
  const signal = new AbortController().signal;
  const folder = mkdtempSync(join(tmpdir(), 'coffer-gcpckms-'));
  const file = join(folder, 'credentials.json');
  let google: GoogleCloud;
  const open = (more: Readonly<Record<string, string>> = {}, env: Readonly<Record<string, string>> = {}) =>
    openSeal(gcpckms, { ...place, credentials: file, endpoint: google.url, ...more }, env);
  const failureOf = async (more?: Readonly<Record<string, string>>): Promise<unknown> =>
    (await open(more)).encrypt(Buffer.from('x'), signal).catch((error: unknown) => error);

  beforeAll(async () => {
    google = await new GoogleCloud().open();
    google.rotate(KEY);
    writeFileSync(file, google.credentials);
  });
  afterEach(() => {
    google.mood = 'well';
    google.corrupts = false;
  });
  afterAll(async () => {
    await google.close();
    rmSync(folder, { recursive: true });
  });

  describeKeyService('gcpckms', () => ({
    open: () => open(),
    openNewer: () => {
      google.rotate(KEY);
      return open();
    },
  }));

  it('asks for one token, and for another where that counts no more', async () => {
    const service = await open();
    const tokens = () => google.asked.filter((one) => one === 'POST /token').length;
    const before = tokens();
    for (let time = 0; time < 3; time++) await service.encrypt(Buffer.from('x'), signal);
    expect(tokens() - before).toBe(1);
    google.forgetTokens();
    await service.encrypt(Buffer.from('x'), signal);
    expect(tokens() - before).toBe(2);
  });

  it.each(['/v1/token', ':generateAccessToken', ':encrypt'])('retries a throttled %s', async (match) => {
    const subject = join(folder, 'subject');
    writeFileSync(subject, google.subjectToken);
    const url = `${google.url}/v1/projects/-/serviceAccounts/a@p.iam.gserviceaccount.com:generateAccessToken`;
    const credentials = JSON.stringify({ ...google.federation(subject), service_account_impersonation_url: url });
    const service = await open({}, { GOOGLE_CREDENTIALS: credentials });
    google.faults.inject('throttled', match);
    expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toContain(KEY);
    expect(google.faults.pending).toBe(0);
    service.close();
  });

  it('speaks TLS to an endpoint without a scheme', async () => {
    expect(String(await failureOf({ endpoint: new URL(google.url).host }))).toMatch(/SSL|TLS/);
  });

  it('runs as the service account of its machine where it has no credentials', async () => {
    const openOnMachine = () => open({ credentials: '' }, { GCE_METADATA_HOST: google.url.replace('http://', '') });
    const withDefaultScopes = await openOnMachine();
    await expect(withDefaultScopes.encrypt(Buffer.from('x'), signal)).rejects.toThrow('access scope cloud-platform');
    google.machineScopes = 'cloud-platform';
    const service = await openOnMachine();
    expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toContain(`${KEY}/cryptoKeyVersions/`);
  });

  it('takes its key from the environment first, and credentials as text', async () => {
    const env = { VAULT_GCPCKMS_SEAL_CRYPTO_KEY: 'unseal', GOOGLE_CREDENTIALS: google.credentials };
    const service = await open({ crypto_key: 'none', credentials: '/nowhere' }, env);
    expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toContain('/unseal/');
  });

  describe('with other types of credentials', () => {
    const tokenFile = join(folder, 'subject-token');
    const impersonation = () => ({
      service_account_impersonation_url: `${google.url}/v1/projects/-/serviceAccounts/a@p.iam.gserviceaccount.com:generateAccessToken`,
    });
    const user = () => ({ client_id: 'id', client_secret: 'canary', refresh_token: google.refreshToken });
    beforeEach(() => writeFileSync(tokenFile, google.subjectToken));

    it.each<[string, () => object, RegExp]>([
      ['external_account', () => google.federation(tokenFile), /v1\/token$/],
      ['the same as a service account', () => ({ ...google.federation(tokenFile), ...impersonation() }), /AccessToken/],
      [
        'impersonated_service_account',
        () => ({
          type: 'impersonated_service_account',
          source_credentials: google.federation(tokenFile),
          ...impersonation(),
        }),
        /AccessToken/,
      ],
      [
        'authorized_user',
        () => ({ type: 'authorized_user', ...user(), token_uri: `${google.url}/v1/oauthtoken` }),
        /oauthtoken/,
      ],
      [
        'external_account_authorized_user',
        () => ({ type: 'external_account_authorized_user', ...user(), token_url: `${google.url}/v1/oauthtoken` }),
        /oauthtoken/,
      ],
    ])('encrypts as %s', async (_, credentials, lastTokenRequest) => {
      const service = await open({ credentials: JSON.stringify(credentials()) });
      expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toContain(KEY);
      expect(google.asked.at(-2)).toMatch(lastTokenRequest);
      service.close();
    });

    it('reads a rotated subject token, and quotes none that is rejected', async () => {
      const service = await open({ credentials: JSON.stringify(google.federation(tokenFile)) });
      await service.encrypt(Buffer.from('x'), signal);
      google.subjectToken = 'canary-next';
      google.forgetTokens();
      const failure = await service.encrypt(Buffer.from('x'), signal).catch((error: unknown) => error);
      expect(String(failure)).toContain('invalid_grant');
      expect(inspect(failure, { depth: 10 })).not.toContain('canary');
      writeFileSync(tokenFile, google.subjectToken);
      expect((await service.encrypt(Buffer.from('x'), signal)).keyId).toContain(KEY);
      service.close();
    });

    it('sends no subject token without TLS', () => {
      const credentials = JSON.stringify({ ...google.federation(tokenFile), token_url: 'http://sts.example' });
      expect(() => open({ credentials })).toThrow('expected a token_url that begins with');
    });
  });

  it('notices what was changed on its way', async () => {
    const { ciphertext } = await (await open()).encrypt(Buffer.from('x'), signal);
    google.corrupts = true;
    expect(String(await failureOf())).toContain('checksum mismatch');
    await expect((await open()).decrypt(ciphertext, signal)).rejects.toThrow('checksum mismatch');
  });

  it('says why Google does not do it, and to strangers only a word', async () => {
    expect(await failureOf({ crypto_key: 'none' })).toMatchObject({
      message: expect.stringMatching(/^Google Cloud KMS: .* status 404: NOT_FOUND: CryptoKey .*none/) as string,
      reason: 'NOT_FOUND',
    });
    google.mood = 'refusing';
    expect(await failureOf()).toMatchObject({
      message: expect.stringMatching(/^the token for Google Cloud KMS: .* PERMISSION_DENIED/) as string,
      reason: 'PERMISSION_DENIED',
    });
    google.mood = 'nonsense';
    expect(String(await failureOf())).toContain('expected a JSON object');
    google.mood = 'silent';
    const late = (await open()).encrypt(Buffer.from('x'), AbortSignal.timeout(50));
    await expect(late).rejects.toThrow(/no response/);
    await google.close();
    expect(String(await failureOf())).toContain('ECONNREFUSED');
    await google.open();
  });

  it.each([
    [{ project: '' }, 'project | '],
    [{ region: 'a/b' }, 'region | '],
    [{ key_ring: '' }, 'VAULT_GCPCKMS_SEAL_KEY_RING'],
    [{ crypto_key: '' }, 'VAULT_GCPCKMS_SEAL_CRYPTO_KEY'],
    [{ credentials: '/nowhere' }, 'the file /nowhere cannot be read: no such file or directory'],
    [{ credentials: '{"canary"' }, 'credentials | credentials: expected a Google credentials file'],
    [{ credentials: '{"type":"api_key"}' }, 'found "api_key"'],
    [{ credentials: '{"type":"authorized_user"}' }, 'expected client_id, client_secret, refresh_token'],
    [{ credentials: '{"type":"external_account"}' }, 'expected audience, subject_token_type, credential_source'],
    [{ endpoint: 'ftp://kms' }, 'endpoint | '],
  ])('refuses %j', (options, expected) => {
    let failure = '';
    try {
      void openSeal(gcpckms, { ...place, ...options });
    } catch (error) {
      failure = String(error);
    }
    expect(failure).toContain(expected);
    expect(failure).not.toContain('canary');
  });

  it('refuses an account whose key is none, or is shown to everybody on the way', () => {
    const account = JSON.parse(google.credentials) as Readonly<Record<string, string>>;
    const refusal = (change: Readonly<Record<string, string>>) => () =>
      openSeal(gcpckms, { ...place, credentials: JSON.stringify({ ...account, ...change }) });
    expect(refusal({ private_key: 'canary' })).toThrow('private_key is not a PEM-encoded key');
    expect(refusal({ token_uri: 'http://tokens.example' })).toThrow('expected a token_uri that begins with');
  });
});
