import { jest } from '@jest/globals';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { MustWait } from '@coffer/core-authorizer';
import { silentLog } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import { ManualClock } from '@coffer/testing';
import { world } from '../mfa-world.fixture.ts';
import { readConfig } from '../records.ts';
import type { MfaFailure } from '../failure.ts';
import { duo } from './duo.ts';
import { okta } from './okta.ts';
import { pingid } from './pingid.ts';
import { Verifier } from './verifier.ts';

const DUO = { integration_key: 'i', secret_key: 's', api_hostname: '127.0.0.1:1' };
const pingFile = (idpUrl: string): string => btoa(`use_base64_key=a2V5\ntoken=t\norg_alias=o\nidp_url=${idpUrl}`);

async function withDuo(more: Readonly<Record<string, unknown>> = {}) {
  const made = world();
  const id = String((await made.ask('update', 'mfa/method/duo', { ...DUO, ...more }))?.data?.method_id);
  await made.rule('people', [id]);
  return { ...made, id };
}

describe('methods of MFA providers', () => {
  it.each([
    ['duo', {}, 'secret_key is empty'],
    ['duo', { ...DUO, api_hostname: 'https://api.example' }, 'api_hostname: expected a host name'],
    ['duo', { ...DUO, secret_key: '\n' }, 'secret_key is empty'],
    ['duo', { ...DUO, integration_key: 'a\nb' }, 'integration_key: expected printable ASCII'],
    ['okta', { org_name: 'acme', api_token: 'a\nb' }, 'api_token: expected printable ASCII'],
    ['okta', { org_name: 'acme' }, 'api_token must be set'],
    ['okta', { org_name: 'evil.example/', api_token: 't' }, 'org_name and base_url: expected a host name'],
    ['pingid', { settings_file_base64: '!' }, 'settings_file_base64: expected base64'],
    ['pingid', { settings_file_base64: btoa('a-key') }, 'line 1 is not in key=value format'],
    ['pingid', { settings_file_base64: btoa('token=t') }, 'the file has no idp_url'],
    ['pingid', { settings_file_base64: btoa('idp_url=http://a\nuse_base64_key=!') }, 'use_base64_key is not base64'],
    ['pingid', { settings_file_base64: pingFile('ftp://a') }, 'idp_url is not an HTTP or HTTPS URL'],
  ])('rejects %s %j', async (type, sent, message) => {
    await expect(world().ask('update', `mfa/method/${type}`, sent)).rejects.toThrow(message);
  });

  it('take credentials from files that end in a newline', () => {
    const keys = { ...DUO, integration_key: 'i\n', secret_key: 's\r\n', push_info: '', use_passcode: false };
    expect(duo.settingsOf(keys)).toMatchObject({ integrationKey: 'i', secretKey: 's' });
    const token = { org_name: 'acme', api_token: 't\n', base_url: undefined, production: undefined };
    expect(okta.settingsOf({ ...token, primary_email: false })).toMatchObject({ apiToken: 't' });
  });

  it('are out of reach of the paths of other types', async () => {
    const { ask, id, makeMethod, enrol } = await withDuo({ method_name: 'phone' });
    for (const operation of ['read', 'update', 'delete'] as const)
      await expect(ask(operation, `mfa/method/totp/${id}`, { issuer: 'a' })).rejects.toThrow('of type duo, not totp');
    await expect(makeMethod({ method_name: 'phone' })).rejects.toThrow('of type duo, not totp');
    await expect(enrol(id, 'ann')).rejects.toThrow('has no TOTP secrets');
    await expect(ask('delete', `mfa/method/duo/${id}`)).rejects.toThrow('still used by an enforcement');
  });

  it('are stored apart from the TOTP methods', async () => {
    const { store, id } = await withDuo();
    const config = await store.transactor().run((tx) => readConfig(tx, { id: 'root' }));
    expect(config).toMatchObject({ methods: [], rules: [{ methodIds: [id] }] });
  });

  it.each(['{{alias.name}}', '{{identity.entity.name', 'x{{identity.entity.metadata.none}}'])(
    'ask no provider about a part of the name %s',
    async (format) => {
      const { logIn, id } = await withDuo({ username_format: format });
      await expect(logIn('ann', id)).rejects.toThrow('username_format: no value could be found');
    },
  );
});

describe.each([duo, okta, pingid])('attempts with $title', (provider) => {
  afterEach(() => void jest.restoreAllMocks());

  function setUp(failure: 'permission-denied' | 'outside-failed') {
    const clock = new ManualClock();
    const verifier = new Verifier(clock, silentLog);
    const verify = jest.spyOn(provider, 'verify').mockRejectedValue(new RequestError(failure, 'no'));
    const method = { type: provider.type, id: 'an-id', name: '', usernameFormat: '', settings: {} };
    const logIn = async (name = 'ann'): Promise<MfaFailure | undefined> => {
      const request = { connection: { remoteAddress: '10.0.0.7', remotePort: 1 }, signal: NEVER_ABORTED };
      const check = () => verifier.check({ request }, method, { entity: { name } as EntityView, isNew: false }, '');
      try {
        return check();
      } catch (error) {
        await (error as MustWait).wait();
        return check();
      }
    };
    return { clock, verify, logIn, flood: () => Promise.all(Array.from({ length: 15 }, () => logIn())) };
  }

  it('count per user across logins, with a growing block that an approval resets', async () => {
    const { clock, verify, logIn, flood } = setUp('permission-denied');
    await flood();
    expect(verify).toHaveBeenCalledTimes(5);
    expect(await logIn('Ann')).toEqual({
      cause: 'rate-limited',
      reason: 'too many MFA attempts for this user: try again in 30 seconds',
      waitSeconds: 30,
    });
    expect(await logIn('bob')).toEqual({ cause: 'denied', reason: 'no' });
    await clock.advance(30_000);
    expect((await flood()).at(-1)?.waitSeconds).toBe(60);
    await clock.advance(60_000);
    verify.mockResolvedValueOnce(undefined);
    expect(await logIn()).toBeUndefined();
    expect((await flood()).at(-1)?.waitSeconds).toBe(30);
  });

  it('do not count while the provider fails', async () => {
    const { logIn } = setUp('outside-failed');
    for (let count = 0; count < 7; count++) expect(await logIn()).toEqual({ cause: 'provider-failed', reason: 'no' });
  });
});

describe('a verification that gets no response', () => {
  const server = createServer();
  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => void server.close());

  const ANN = { entity: { name: 'ann' } as EntityView, isNew: false };

  async function mustWait(check: () => unknown): Promise<MustWait> {
    const thrown: unknown = await Promise.resolve()
      .then(check)
      .catch((error: unknown) => error);
    if (!(thrown instanceof MustWait)) throw new Error('it did not wait');
    return thrown;
  }

  /** Resolves once the provider has the request. */
  async function begin(waitingId?: string) {
    const [clock, deadline] = [new ManualClock(), new AbortController()];
    const verifier = new Verifier(clock, silentLog);
    const url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const settings = pingid.settingsOf({ settings_file_base64: pingFile(url) });
    const method = { type: 'pingid', id: 'an-id', name: '', usernameFormat: '', settings };
    const request = { connection: { remoteAddress: '10.0.0.7', remotePort: 1 }, signal: deadline.signal };
    const check = () => verifier.check({ request, ...(waitingId && { waitingId }) }, method, ANN, '');
    const ended = (await mustWait(check)).wait().catch((error: unknown) => error);
    await once(server, 'request');
    return { clock, deadline, verifier, method, check, ended };
  }

  it('is the only one of its login until it ends', async () => {
    const { deadline, verifier, method, ended } = await begin('a-login');
    const another = async (waitingId: string): Promise<unknown> => {
      const request = { connection: { remoteAddress: '10.0.0.7', remotePort: 2 }, signal: NEVER_ABORTED };
      const { wait } = await mustWait(() => verifier.check({ request, waitingId }, method, ANN, ''));
      return Promise.race([wait().catch((error: unknown) => error), once(server, 'request').then(() => 'pushed')]);
    };
    expect(await another('a-login')).toMatchObject({
      message: expect.stringContaining('already being validated') as unknown,
      detail: { cause: 'in-progress' },
    });
    expect(await another('another-login')).toBe('pushed');
    deadline.abort();
    await ended;
    expect(await another('a-login')).toBe('pushed');
    verifier.close();
  });

  it('counts as one of the five attempts of its login, also if the client hangs up', async () => {
    const { clock, deadline, verifier, method, ended } = await begin('a-login');
    deadline.abort();
    await ended;
    const attempt = async (waitingId: string): Promise<unknown> => {
      const client = new AbortController();
      const request = { connection: { remoteAddress: '10.0.0.7', remotePort: 2 }, signal: client.signal };
      const { wait } = await mustWait(() => verifier.check({ request, waitingId }, method, ANN, ''));
      const failed = wait().catch(String);
      const result = await Promise.race([failed, once(server, 'request').then(() => 'pushed')]);
      client.abort();
      await failed;
      return result;
    };
    for (let count = 2; count <= 5; count++) expect(await attempt('a-login')).toBe('pushed');
    expect(await attempt('a-login')).toContain('too many attempts');
    expect(await attempt('another-login')).not.toBe('pushed');
    await clock.advance(30_000);
    expect(await attempt('another-login')).toBe('pushed');
  });

  it("ends at the request's deadline", async () => {
    const { deadline, ended } = await begin();
    deadline.abort();
    expect(await ended).toMatchObject({ code: 'gateway-timeout' });
  });

  it('ends when the node is sealed', async () => {
    const { verifier, ended } = await begin();
    verifier.close();
    expect(await ended).toMatchObject({ code: 'sealed' });
  });

  it('denies the login after five minutes', async () => {
    const { clock, check, ended } = await begin();
    await clock.advance(5 * 60_000);
    await ended;
    expect(check()).toEqual({ cause: 'provider-failed', reason: 'PingID gave no result within five minutes' });
  });
});
