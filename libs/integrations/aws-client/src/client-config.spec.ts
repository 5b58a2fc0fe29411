import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { STSClient, GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { jest } from '@jest/globals';
import { awsClientConfig } from './client-config.ts';

it.each(['http', 'https'])('looks up the host of an %s endpoint without a thread of the system', async (scheme) => {
  const lookup = jest.spyOn(dns, 'lookup');
  const access = { region: 'eu-west-1', accessKey: 'a', secretKey: 'b', maxRetries: 0 };
  const client = new STSClient(awsClientConfig({ ...access, endpoint: `${scheme}://localhost:1` }));
  await expect(client.send(new GetCallerIdentityCommand())).rejects.toThrow('ECONNREFUSED');
  expect(lookup.mock.calls.map(([host]) => host)).not.toContain('localhost');
  client.destroy();
});

it('leaves an endpoint that answers without end', async () => {
  const piece = Buffer.alloc(65_536, 97);
  const server = createServer((_, response) => {
    const flood = (): void => {
      while (!response.destroyed) if (!response.write(piece)) return void response.once('drain', flood);
    };
    flood();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const access = { region: 'eu-west-1', accessKey: 'a', secretKey: 'b', maxRetries: 0 };
  const client = new STSClient(awsClientConfig({ ...access, endpoint }));
  const asked = client.send(new GetCallerIdentityCommand(), { abortSignal: AbortSignal.timeout(4000) });
  await expect(asked).rejects.toThrow('the response has more than 1048576 bytes');
  client.destroy();
  server.close();
});
