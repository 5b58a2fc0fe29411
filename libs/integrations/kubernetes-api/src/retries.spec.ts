import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CoreV1Api } from '@kubernetes/client-node';
import { systemClock } from '@coffer/kernel';
import { ApiServers } from './api-server.ts';
import { clusterAccess, refusalCode } from './cluster-access.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-kubeconfig-'));
const kubeconfig = join(folder, 'config');
const servers = new ApiServers(systemClock);
let url: string;
/** Of the next responses; 200 after them. */
let statuses: number[] = [];
let retryAfter = '0';
const server = createServer((request, response) => {
  const headers = { 'content-type': 'application/json', 'retry-after': retryAfter };
  request.resume().on('end', () => response.writeHead(statuses.shift() ?? 200, headers).end('{}'));
});
// On a busy machine, it would close a connection just as the client uses it again.
server.keepAliveTimeout = 0;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const config = {
    clusters: [{ name: 'c', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'u', user: { token: 't' } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'c',
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
});
afterAll(() => {
  servers.close();
  server.close();
  server.closeAllConnections();
  rmSync(folder, { recursive: true });
});

type Send = (method: 'GET' | 'POST') => Promise<number | undefined>;

const byServer: Send = async (method) => {
  const request = { method, path: '/api/v1/namespaces', token: 't', signal: new AbortController().signal };
  return (await servers.at(url, '').send(request)).status;
};
const byLibrary: Send = (method) => {
  const api = clusterAccess(kubeconfig).makeApiClient(CoreV1Api);
  const sent = method === 'GET' ? api.readNamespace({ name: 'a' }) : api.createNamespace({ body: {} });
  return sent.then(() => 200, refusalCode);
};

describe.each([
  ['the server', byServer],
  ['@kubernetes/client-node', byLibrary],
])('a request of %s', (_, send) => {
  it.each([
    ['GET', [429, 429], '0', 200],
    ['GET', [503], '0', 200],
    ['POST', [429, 429], '0', 200],
    // The object may have been created.
    ['POST', [503], '0', 503],
    ['GET', [429], '3600', 429],
    ['POST', [429], '3600', 429],
  ] as const)('%s after %j with Retry-After %s ends with %d', async (method, first, after, expected) => {
    statuses = [...first];
    retryAfter = after;
    expect(await send(method)).toBe(expected);
  });
});
