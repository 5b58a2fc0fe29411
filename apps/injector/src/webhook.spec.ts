import { Agent, get } from 'node:https';
import type { IncomingHttpHeaders } from 'node:http';
import { silentLog } from '@coffer/kernel';
import { freePort } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import { openWebhook } from './webhook.ts';

it('leaves it to the API server to close its connection, also at shutdown', async () => {
  const { certPem: cert, keyPem: key } = await certify('CN=injector', { names: [{ type: 'ip', value: '127.0.0.1' }] });
  const address = `127.0.0.1:${String(await freePort())}`;
  const settings = { defaults: {}, caPem: '', nativeSideCars: false };
  const webhook = await openWebhook(address, { cert, key }, settings, silentLog);
  const agent = new Agent({ keepAlive: true, ca: cert, allowPartialTrustChain: true });
  const headers = () =>
    new Promise<IncomingHttpHeaders>((resolve, reject) => {
      get(`https://${address}/health/ready`, { agent }, (response) => {
        response.resume().on('close', () => resolve(response.headers));
      }).on('error', reject);
    });
  const before = await headers();
  const [, during] = await Promise.all([webhook.stop(), headers()]);
  expect([before['keep-alive'], during.connection]).toEqual(['timeout=300', 'close']);
});
