import { setTimeout } from 'node:timers/promises';
import { httpClient } from '@coffer/http-client';
import type { HttpClientOptions } from '@coffer/http-client';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { AzureTenant } from '@coffer/testing/clouds';
import { AzureMethod } from './azure.engine.ts';

const VM = '/subscriptions/sub/resourceGroups/shop/providers/Microsoft.Compute/virtualMachines/web';
const PLACE = { subscription_id: 'sub', resource_group_name: 'shop', vm_name: 'web' };
const ROTATED = 'rotated-by-vault';

const bodies: string[] = [];
class Recording extends AzureTenant {
  protected override serve(request: Parameters<AzureTenant['serve']>[0]) {
    bodies.push(request.body);
    return super.serve(request);
  }
}
const cloud = await new Recording().open();
cloud.add(VM, { identity: { principalId: 'web' } });
class Mocked extends AzureMethod {
  protected override readonly environment = {};
  protected override readonly connect = (given: HttpClientOptions) => cloud.redirect(httpClient(given));
}
let engine: OpenEngine;

const write = (client_secret: string, more = {}, headers = {}) =>
  engine.update('config', { ...cloud.config, client_secret, ...more }, { headers });
const sentSecrets = () => bodies.splice(0).flatMap((body) => new URLSearchParams(body).getAll('client_secret'));
/** The secrets that a login sends to Entra ID. The last one read the virtual machine. */
async function login(node = engine): Promise<readonly string[]> {
  cloud.forgetTokens();
  bodies.length = 0;
  await node.update('login', { role: 'vm', jwt: cloud.token({ oid: 'web', xms_mirid: VM }), ...PLACE });
  return sentSecrets();
}
async function advance(ms: number): Promise<void> {
  await engine.clock.advance(ms);
  await engine.idle();
}

beforeEach(async () => {
  engine = await openEngine(new Mocked(), { kind: 'auth' });
  cloud.nowMs = () => engine.clock.nowMs();
  cloud.secrets.clear();
  cloud.secrets.set('rotated', ROTATED);
  await write(ROTATED, {}, { 'x-coffer-import-run': 'source/1' });
  await engine.update('role/vm', { bound_service_principal_ids: '*', bound_resource_groups: 'shop' });
  bodies.length = 0;
  cloud.asked.length = 0;
});
afterEach(() => engine.close());
afterAll(() => cloud.close());

it('uses an imported secret after any number of wrong ones, also on a standby, and rotates it', async () => {
  for (const secret of 'aabcdef') await write(secret);
  expect(engine.warnings).toEqual([expect.stringContaining('is used until the new one works')]);
  expect(JSON.stringify(await engine.read('config'))).not.toContain(ROTATED);
  const standby = await engine.standby();
  expect(await login(standby)).toEqual(['f', ROTATED, ROTATED]);
  await engine.update('rotate-root');
  await advance(60_000);
  expect(cloud.secrets.has('rotated')).toBe(false);
  expect(await login()).toEqual([...cloud.secrets.values()]);
  await standby.close();
});

it('retries a new secret with backoff, and never falls back once it has worked', async () => {
  await write('later');
  await login();
  await advance(10_000);
  expect(await login()).toContain('later');
  expect(await login()).not.toContain('later');
  cloud.secrets.set('later', 'later');
  await advance(10_000);
  expect(await login()).toEqual(['later', 'later']);
  cloud.secrets.delete('later');
  engine = await engine.takenOver();
  await expect(login()).rejects.toThrow('Azure');
  expect(sentSecrets()).toEqual(['later']);
});

it('accepts a write while Entra ID does not respond', async () => {
  cloud.mood = 'silent';
  const writing = write('original');
  const ended = Promise.allSettled([writing]).then(() => true);
  while (cloud.asked.length === 0) if (await Promise.race([ended, setTimeout(5, false)])) break;
  await engine.clock.advance(5000);
  await writing;
  cloud.mood = 'well';
  expect((await login()).at(-1)).toBe(ROTATED);
});

it.each([{ client_id: 'typo' }, { environment: 'AzureChinaCloud' }])('keeps the secret from %j', async (move) => {
  await write('original', move);
  expect(engine.warnings).toEqual([expect.stringContaining('is not sent to a new address or account')]);
  await expect(engine.update('rotate-root')).rejects.toMatchObject({ code: 'outside-failed' });
  expect(sentSecrets()).not.toContain(ROTATED);
  await write('original', { environment: '' });
  expect((await login()).at(-1)).toBe(ROTATED);
});

it.each([
  ['a valid one', () => write('valid')],
  ['an empty one', () => write('')],
  ['a deletion', () => engine.delete('config')],
])('discards the secret after %s, and then calls nobody for a write', async (_, discard) => {
  cloud.secrets.set('valid', 'valid');
  await write('typo');
  await discard();
  expect(engine.warnings).toEqual([]);
  cloud.asked.length = 0;
  for (const secret of ['one', 'two']) await write(secret);
  expect(cloud.asked).toEqual([]);
  await expect(login()).rejects.toThrow('Azure');
});

it('renews a fallback before it expires', async () => {
  await engine.update('config', { root_password_ttl: 1000 });
  await engine.update('rotate-root');
  await advance(60_000);
  const expiring = [...cloud.secrets.values()];
  await write('typo');
  await engine.round();
  for (const ms of [0, 850_000, 60_000]) await advance(ms);
  expect([...cloud.secrets.values()]).not.toEqual(expiring);
  expect(await login()).toEqual([...cloud.secrets.values()]);
});
