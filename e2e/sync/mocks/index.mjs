/** Mocks of the sync destinations, written from their makers' API references. They run in the test's process. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { AwsMock } from './aws.mjs';
import { AzureMock } from './azure.mjs';
import { GithubMock } from './github.mjs';
import { GoogleMock } from './google.mjs';

const MOCKS = { 'aws-sm': AwsMock, 'azure-kv': AzureMock, 'gcp-sm': GoogleMock, gh: GithubMock };

export const TYPES = Object.keys(MOCKS);

/**
 * @param {string} type
 * @param {object} [limits] overrides the mock's `LIMITS`, for example `{ secretsMax: Infinity, writesMax: Infinity }`
 * @param {string} [host] a loopback address
 * @returns {Promise<import('./store-mock.mjs').StoreMock>}
 */
export async function startStore(type, limits = {}, host = '127.0.0.1') {
  const server = createServer({ keepAliveTimeout: 60_000 }).listen(0, host);
  await once(server, 'listening');
  const mock = new MOCKS[type](server, { ...MOCKS[type].LIMITS, ...limits });
  server.on('request', async (request, response) => {
    // The client may be killed while it sends.
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    const { method, headers } = request;
    const result = await mock.serve({ method, headers, url: new URL(request.url, mock.url), text: body });
    const isXml = typeof result.body === 'string';
    response.setHeader('date', new Date(mock.limits.now()).toUTCString());
    response.writeHead(result.status, { 'content-type': isXml ? 'text/xml' : 'application/json', ...result.headers });
    response.end(isXml ? result.body : JSON.stringify(result.body));
  });
  return mock;
}
