import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { ManualClock, until } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import { TestServer } from '../test-server.fixture.ts';
import { AutoAuth } from './auto-auth.ts';

describe('a login by a certificate', () => {
  const plain = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'certificate-login-'));
  const seen: string[] = [];
  let server: Server;

  beforeAll(async () => {
    await plain.open();
    const authority = await certify('CN=authority', { authority: true });
    const own = await certify('CN=server', { issuer: authority, names: [{ type: 'ip', value: '127.0.0.1' }] });
    const client = await certify('CN=web');
    const files = { 'ca.pem': authority.certPem, 'web.pem': client.certPem, 'web.key': client.keyPem };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const options = { cert: own.certPem, key: own.keyPem, requestCert: true, rejectUnauthorized: false };
    server = createServer(options, (request, response) => {
      const { subject } = (request.socket as TLSSocket).getPeerCertificate();
      seen.push(`${request.url ?? ''} ${String((subject as { readonly CN?: string } | undefined)?.CN)}`);
      const auth = { client_token: 't', lease_duration: 300, renewable: true };
      response.writeHead(200, { connection: 'close' }).end(JSON.stringify({ auth, data: {} }));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()));
  });
  afterAll(async () => {
    server.closeAllConnections();
    server.close();
    await plain.close();
    rmSync(folder, { recursive: true });
  });

  it('shows its certificate at each renewal, too', async () => {
    const clock = new ManualClock();
    const world = plain.world(clock);
    const address = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const config = {
      ca_cert: join(folder, 'ca.pem'),
      client_cert: join(folder, 'web.pem'),
      client_key: join(folder, 'web.key'),
    };
    const method = { type: 'cert', minBackoffSeconds: 1, maxBackoffSeconds: 8, exitOnError: true, config };
    const end = new AbortController();
    const own = new AutoAuth(method, { ...world, settings: { ...world.settings, address } }, () => undefined);
    const running = own.run(end.signal);
    await Promise.race([running, until(() => seen.length === 1)]);
    while (seen.length < 2) await clock.advance(1000);
    end.abort();
    await running;
    expect(seen.slice(0, 2)).toEqual(['/v1/auth/cert/login web', '/v1/auth/token/renew-self web']);
  });
});
