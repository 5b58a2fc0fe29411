import { jest } from '@jest/globals';
import { httpClient } from '@coffer/http-client';
import type { HttpClientOptions } from '@coffer/http-client';
import { openEngine } from '@coffer/testing';
import { AzureTenant } from '@coffer/testing/clouds';
import { AzureMethod } from './azure.engine.ts';

const cloud = await new AzureTenant().open();
class Mocked extends AzureMethod {
  protected override readonly environment = {};
  protected override readonly connect = (given: HttpClientOptions) => cloud.redirect(httpClient(given));
}
const replicated = jest.fn(() => Promise.resolve());
const engine = await openEngine(new Mocked(), { kind: 'auth', system: { replicated } });
cloud.nowMs = () => engine.clock.nowMs();
afterAll(async () => {
  await engine.close();
  await cloud.close();
});

it('keeps rotating when the first secret is written again', async () => {
  await engine.update('config', cloud.config);
  for (let round = 0; round < 2; round++) {
    const former = [...cloud.secrets.keys()];
    cloud.forgetTokens();
    await engine.update('rotate-root');
    await engine.update('config', cloud.config);
    expect(engine.warnings.at(-1)).toContain('client_secret was ignored');
    await engine.clock.advance(60_000);
    await engine.idle();
    expect(cloud.secrets.size).toBe(1);
    expect([...cloud.secrets.keys()]).not.toEqual(former);
  }
});

it('keeps the former secret if credentials are written while replication is awaited', async () => {
  const [former] = cloud.secrets.keys();
  await engine.update('rotate-root');
  replicated.mockImplementationOnce(async () => void (await engine.update('config', { client_secret: 'other' })));
  await engine.clock.advance(60_000);
  await engine.idle();
  expect([...cloud.secrets.keys()]).toEqual([former, expect.any(String)]);
});
