import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { connect, getCACertificates, setDefaultCACertificates } from 'node:tls';
import { jest } from '@jest/globals';
import { DIRECT, boundedRequest, outboundAgent, tlsClientOptions } from '@coffer/outbound';
import { certify } from '@coffer/testing/certificates';
import { httpClient } from './http-client.ts';

const host = '127.0.0.1';
const root = await certify('CN=root', { authority: true });
const issuing = await certify('CN=issuing', { authority: true, issuer: root });
const sibling = await certify('CN=sibling', { authority: true, issuer: root });
const leaf = await certify('CN=server', { issuer: issuing, names: [{ type: 'ip', value: host }] });
const server = createServer({ cert: `${leaf.certPem}\n${issuing.certPem}`, key: leaf.keyPem }, (_, response) =>
  response.writeHead(204, { connection: 'close' }).end(),
);
const defaults = getCACertificates();
const port = (): number => (server.address() as AddressInfo).port;
const url = (): string => `https://${host}:${String(port())}`;

beforeAll(() => once(server.listen(0, host), 'listening'));
afterAll(() => {
  setDefaultCACertificates(defaults);
  server.close();
});

const CLIENTS: Record<string, () => Promise<unknown>> = {
  httpClient: () => httpClient().send({ url: url() }),
  'an agent without TLS options': () => {
    const agent = outboundAgent('https:', { proxy: DIRECT });
    return boundedRequest(new URL(url()), { agent, signal: new AbortController().signal, responseBytesMax: 0 });
  },
  'a driver': () => {
    const socket = connect({ ...tlsClientOptions({ host }), port: port() });
    return once(socket, 'secureConnect').finally(() => socket.destroy());
  },
};

it.each(Object.entries(CLIENTS))('%s trusts an issuing CA of the default store, and no other', async (_, send) => {
  setDefaultCACertificates([issuing.certPem]);
  await expect(send()).resolves.toBeDefined();
  setDefaultCACertificates([sibling.certPem]);
  await expect(send()).rejects.toThrow('issuer certificate');
});

it('does not use the default store beside an explicit CA', async () => {
  setDefaultCACertificates([issuing.certPem]);
  await expect(httpClient({ caPem: sibling.certPem }).send({ url: url() })).rejects.toThrow('issuer certificate');
});

it('parses its trust anchors once for all connections, and again for others', async () => {
  const created = jest.spyOn(process.getBuiltinModule('node:tls'), 'createSecureContext');
  const agent = outboundAgent('https:', { proxy: DIRECT });
  const send = (ca: string) =>
    once(get(url(), { agent, ca }), 'response').then(([response]) => (response as IncomingMessage).resume());
  await send(issuing.certPem);
  await send(issuing.certPem);
  expect(created).toHaveBeenCalledTimes(1);
  await expect(send(sibling.certPem)).rejects.toThrow('issuer certificate');
});
