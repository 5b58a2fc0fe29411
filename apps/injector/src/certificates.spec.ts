import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { KubeConfig } from '@kubernetes/client-node';
import { silentLog } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { ownPair } from './certificates.ts';
import type { ServerPair } from './webhook.ts';

const DAY_MS = 86_400_000;
const LOOK_MS = 60_000;

/** A clock whose date can be another one, without all that happens until then. */
class Calendar extends ManualClock {
  days = 0;
  override nowMs(): number {
    return super.nowMs() + this.days * DAY_MS;
  }
}

/** What is used of an API server: one MutatingWebhookConfiguration. */
const configuration = { metadata: { name: 'injector' }, webhooks: [{ name: 'a', clientConfig: { caBundle: '' } }] };
const told: string[] = [];
const api = createServer((request, response) => {
  if (request.url?.includes('watch=true')) return response.flushHeaders();
  void text(request).then((body) => {
    if (request.method === 'PATCH') {
      configuration.webhooks = (JSON.parse(body) as typeof configuration).webhooks;
      told.push(Buffer.from(configuration.webhooks[0]?.clientConfig.caBundle ?? '', 'base64').toString('utf8'));
    }
    response.setHeader('content-type', 'application/json').end(JSON.stringify(configuration));
  });
});

beforeAll(() => new Promise<void>((resolve) => void api.listen(0, '127.0.0.1', resolve)));
afterAll(() => {
  api.closeAllConnections();
  api.close();
});

it('has another certificate of its own before the first ends, and tells its authority before', async () => {
  const config = new KubeConfig();
  const server = `http://127.0.0.1:${String((api.address() as AddressInfo).port)}`;
  config.loadFromClusterAndUser({ name: 'a', server, skipTLSVerify: true }, { name: 'a' });
  const clock = new Calendar();
  const { pair, keep } = await ownPair(config, 'injector', ['injector.test'], clock, silentLog);
  const renewed: ServerPair[] = [];
  const renewal = Promise.withResolvers();
  const stop = keep((next) => renewal.resolve(renewed.push(next)));
  const look = async (): Promise<void> => {
    const answered = new Promise((resolve) => api.once('request', (_, response) => response.once('close', resolve)));
    await clock.advance(LOOK_MS);
    await Promise.race([answered, renewal.promise]);
  };
  await once(api, 'request');
  await clock.advance(LOOK_MS);
  expect(told).toHaveLength(1);
  clock.days = 340;
  for (let looks = 0; looks < 5 && renewed.length === 0; looks++) await look();
  stop();
  const [next] = renewed as [ServerPair];
  expect(next.cert).not.toBe(pair.cert);
  expect(Date.parse(new X509Certificate(next.cert).validTo)).toBeGreaterThan(clock.nowMs() + 300 * DAY_MS);
  const [former, authority] = (told[1] ?? '').match(/-----BEGIN[^]+?END CERTIFICATE-----/g) ?? [];
  expect(new X509Certificate(pair.cert).checkIssued(new X509Certificate(former ?? ''))).toBe(true);
  expect(new X509Certificate(next.cert).checkIssued(new X509Certificate(authority ?? ''))).toBe(true);
});
