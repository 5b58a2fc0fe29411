import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { freePort } from '@coffer/testing';
import { TestAuthority } from '@coffer/testing/databases';
import { askNode } from './leader-http.ts';

it('trusts an intermediate CA, and does not use HTTPS_PROXY', async () => {
  const ca = await TestAuthority.intermediate();
  const { certFile, keyFile } = await ca.issue('leader', 'leader.test');
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server = createServer(tls, (_, response) => response.end('{"data":"reached"}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const leaderApiAddress = `https://leader.test:${String((server.address() as AddressInfo).port)}`;
  const target = { leaderApiAddress, address: '127.0.0.1', caCertificate: readFileSync(ca.caFile, 'utf8') };
  const means = { clock: systemClock, signal: new AbortController().signal };
  process.env['HTTPS_PROXY'] = `127.0.0.1:${String(await freePort())}`;
  try {
    expect(await askNode(target, 'sys/leader', means)).toBe('reached');
    await expect(askNode({ ...target, tlsServerName: 'other.test' }, 'sys/leader', means)).rejects.toThrow('ALTNAME');
  } finally {
    delete process.env['HTTPS_PROXY'];
    server.close();
    ca.remove();
  }
});
