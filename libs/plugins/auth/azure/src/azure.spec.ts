import { httpClient } from '@coffer/http-client';
import type { HttpClientOptions } from '@coffer/http-client';
import { describeEngine, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { AzureTenant } from '@coffer/testing/clouds';
import { AzureMethod } from './azure.engine.ts';

// e2e/vault/cloud-logins.test.mjs compares each bound with Vault.

const GROUP = '/subscriptions/sub/resourceGroups/shop';
const VM = `${GROUP}/providers/Microsoft.Compute/virtualMachines/web`;
const PLACE = { subscription_id: 'sub', resource_group_name: 'shop', vm_name: 'web' };

describeEngine('azure', new AzureMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('role/plain', { bound_group_ids: 'staff' });
  },
  unanswered: ['rotate-root'],
});

describe('azure', () => {
  let azure: AzureTenant;
  let engine: OpenEngine;

  beforeEach(async () => {
    azure = await new AzureTenant().open();
    azure.add(VM, { identity: { principalId: 'web' } });
  });
  afterEach(async () => {
    await engine.close();
    await azure.close();
  });

  async function mount(config = {}, options: EngineOptions = {}, environment = {}, timeoutMs = 10_000): Promise<void> {
    class Mocked extends AzureMethod {
      protected override readonly environment = environment;
      protected override readonly connect = (given: HttpClientOptions) =>
        azure.redirect(httpClient({ ...given, timeoutMs }));
    }
    engine = await openEngine(new Mocked(), { kind: 'auth', ...options });
    azure.nowMs = () => engine.clock.nowMs();
    await engine.update('config', { ...azure.config, ...config });
    await engine.update('role/vm', { bound_service_principal_ids: '*', bound_resource_groups: 'shop' });
    await engine.update('role/any', { bound_service_principal_ids: '*', token_policies: 'web' });
  }
  const login = (role: string, claims = {}, place = {}) =>
    engine.update('login', { role, jwt: azure.token({ oid: 'web', xms_mirid: VM, ...claims }), ...PLACE, ...place });
  const advance = async (ms: number): Promise<void> => {
    await engine.clock.advance(ms);
    await engine.idle();
  };

  it('names the alias by the object ID, and renews while the role exists', async () => {
    await mount({ client_secret: '' });
    const response = await login('ANY', { groups: ['a', 'b'] });
    expect(response?.login).toMatchObject({ policies: ['web'], alias: { name: 'web' }, groupAliases: ['a', 'b'] });
    expect(await engine.renewLogin(response)).toMatchObject({ parameters: { policies: ['web'] } });
    await engine.delete('role/any');
    await expect(engine.renewLogin(response)).rejects.toThrow('role "any" no longer exists');
  });

  it.each([
    [{ iss: 'https://sts.windows.net/other/' }, 'invalid issuer (iss) claim'],
    [{ aud: 'https://vault.azure.net' }, 'invalid audience (aud) claim'],
    [{ exp: undefined }, 'no expiration time'],
    [{ oid: undefined }, 'no object ID'],
  ])('rejects a token with %j', async (claims, message) => {
    await mount();
    await expect(login('any', claims)).rejects.toThrow(message);
  });

  it('rejects what is no JWT before any request', async () => {
    await mount();
    await expect(engine.update('login', { role: 'any', jwt: 'x' })).rejects.toThrow('jwt: expected an access token');
    expect(azure.asked).toEqual([]);
  });

  it('keeps only names that the token confirms', async () => {
    await mount();
    const metadataOf = async (place: object) => (await login('any', {}, place))?.login?.alias?.metadata;
    expect(await metadataOf({})).toEqual(PLACE);
    expect(await metadataOf({ resource_group_name: 'bank' })).toEqual({
      subscription_id: 'sub',
      resource_group_name: '',
    });
    expect(await metadataOf({ subscription_id: 'other' })).toEqual({ subscription_id: '', resource_group_name: '' });
  });

  it.each([
    ['vm_name', '..'],
    ['resource_group_name', 'shop/../bank'],
    ['subscription_id', 'sub?x='],
    ['resource_id', `${VM}/../other`],
  ])('rejects the %s %s before any request', async (name, value) => {
    await mount();
    await expect(login('vm', {}, { [name]: value })).rejects.toThrow(`${name}: `);
    expect(azure.asked).toEqual([]);
  });

  it('retries when Azure throttles, and says so when it goes on', async () => {
    await mount({ max_retries: 1 });
    azure.throttled.set('management.azure.com', 1);
    expect((await login('vm'))?.login?.metadata).toMatchObject(PLACE);
    azure.throttled.set('management.azure.com', 2);
    await expect(login('vm')).rejects.toThrow('failed to read the resource from Azure: Azure is rate limiting');
  });

  it.each(['silent', 'nonsense', 'refusing'] as const)('fails without details if Azure is %s', async (mood) => {
    await mount({}, {}, {}, 1000);
    await login('any');
    azure.mood = mood;
    await expect(login('vm')).rejects.toThrow(
      /^failed to read the resource from Azure; see the server log for details$/,
    );
    expect((await login('any'))?.login).toBeDefined();
  });

  it.each([
    [{ tenant_id: '../common' }, 'tenant_id: expected'],
    [{ resource: '' }, 'resource is required'],
    [{ environment: 'moon' }, 'environment: expected'],
    [{ identity_token_audience: 'api://AzureADTokenExchange' }, 'only one of'],
    [{ rotation_period: '1h', client_secret: '' }, 'require client_secret'],
  ])('rejects the configuration %j', async (config, message) => {
    await mount();
    await expect(engine.update('config', config)).rejects.toThrow(message);
  });

  it("uses the server's identity only where the mount may", async () => {
    let nodeIdentity: 'anywhere' | 'never' = 'anywhere';
    const environment = { AZURE_POD_IDENTITY_AUTHORITY_HOST: azure.url };
    await mount({ client_id: '', client_secret: '' }, { system: { nodeIdentity: () => nodeIdentity } }, environment);
    expect((await login('vm'))?.login).toBeDefined();
    nodeIdentity = 'never';
    await expect(login('vm')).rejects.toThrow("cannot use the server's identity");
  });

  it('rotates its secret once Entra ID accepts the new one, and removes no other', async () => {
    await mount({}, { conflicts: true });
    azure.secrets.set('foreign', 'of another program');
    azure.isReplicated = false;
    await engine.update('rotate-root');
    await expect(engine.update('rotate-root')).rejects.toThrow('has not finished');
    await advance(60_000);
    expect(azure.secrets.size).toBe(3);
    expect((await login('vm'))?.login).toBeDefined();
    azure.isReplicated = true;
    engine = await engine.takenOver();
    await advance(300_000);
    expect([...azure.secrets.values()]).toEqual(['of another program', expect.stringMatching(/-canary$/)]);
    expect([...(await engine.stored()).values()].join()).not.toContain(azure.config.client_secret);
    azure.forgetTokens();
    expect((await login('vm'))?.login).toBeDefined();
  });

  it('keeps a former secret that it cannot identify, and warns', async () => {
    await mount();
    azure.secrets.set('foreign', 'can be confused');
    await engine.update('rotate-root');
    expect(engine.warnings).toEqual([expect.stringContaining('remove it in Entra ID')]);
    await advance(60_000);
    expect(azure.secrets.size).toBe(3);
  });

  it('lets a secret that an operator writes end a rotation', async () => {
    await mount();
    await engine.update('rotate-root');
    await engine.update('config', azure.config);
    await advance(60_000);
    expect([...azure.secrets.values()]).toContain(azure.config.client_secret);
    expect((await engine.stored()).get('config')).not.toContain('-canary');
  });

  it('rotates its secret on a schedule', async () => {
    await mount({ rotation_period: '1h' });
    await advance(3_600_000);
    await advance(60_000);
    expect([...azure.secrets.values()]).toEqual([expect.stringMatching(/-canary$/)]);
    azure.forgetTokens();
    expect((await login('vm'))?.login).toBeDefined();
  });
});
