/**
 * KMS services for Vault's seals. Vault has no setting for the addresses of Azure and Google, so it gets a proxy that
 * serves their host names itself, and passes the requests to the mocks that Coffer's seals are tested with.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { join } from 'node:path';
import { buffer, json, text } from 'node:stream/consumers';
import { crc32c } from '../../../libs/base/kernel/dist/index.js';
import { readMessage } from '../../../libs/clients/import/dist/source/message.js';
import { message } from '../../../libs/clients/import/dist/source/old-server.fixture.js';
import { certify } from '../../../libs/testing/dist/certificates/index.js';
import { AzureCloud, GoogleCloud } from '../../../libs/testing/dist/clouds/index.js';

const GOOGLE_KEY = 'projects/p/locations/global/keyRings/r/cryptoKeys/unseal';
const AZURE_LOGIN = 'https://login.microsoftonline.com';
const HOSTS = ['login.microsoftonline.com', 'name.vault.azure.net', 'cloudkms.googleapis.com'];
const JSON_TYPE = { 'content-type': 'application/json' };

/** DescribeKey, Encrypt and Decrypt of AWS KMS. */
function awsKms() {
  const plaintexts = new Map();
  const KeyId = 'arn:aws:kms:us-east-1:123456789012:key/unseal';
  return async (request, response) => {
    const { Plaintext, CiphertextBlob = randomBytes(48).toString('base64') } = await json(request);
    if (Plaintext) plaintexts.set(CiphertextBlob, Plaintext);
    response.setHeader('content-type', 'application/x-amz-json-1.1');
    const body = { KeyId, KeyMetadata: { KeyId }, CiphertextBlob, Plaintext: plaintexts.get(CiphertextBlob) };
    response.end(JSON.stringify(body));
  };
}

/** Adds what Azure's SDK needs beside the mock: OpenID discovery, and the challenge that names the tenant. */
async function serveAzure(azure, request, response) {
  const url = new URL(request.url, azure.url);
  const body = await text(request);
  const { authorization, 'content-type': type } = request.headers;
  if (/discovery|well-known/.test(url.pathname)) {
    const tenant = `${AZURE_LOGIN}/tenant`;
    const discovery = {
      tenant_discovery_endpoint: `${tenant}/v2.0/.well-known/openid-configuration`,
      authorization_endpoint: `${tenant}/oauth2/v2.0/authorize`,
      token_endpoint: `${tenant}/oauth2/v2.0/token`,
      issuer: `${tenant}/v2.0`,
    };
    return response.writeHead(200, JSON_TYPE).end(JSON.stringify(discovery));
  }
  if (url.pathname.startsWith('/keys/') && !authorization) {
    const challenge = `Bearer authorization="${AZURE_LOGIN}/tenant", resource="https://vault.azure.net"`;
    return response.writeHead(401, { 'www-authenticate': challenge }).end();
  }
  url.searchParams.set('api-version', '7.4');
  url.pathname = url.pathname.replace(/\/$/, '').replace(/\/encrypt$/, '/wrapkey');
  // The SDK adds OpenID scopes to the resource's.
  const sent = body.replace(/(\+(openid|offline_access|profile))+/, '');
  const headers = { authorization: authorization ?? '', 'content-type': type?.split(';')[0] ?? '' };
  const { method } = request;
  // Without a version, Azure uses the newest.
  if (/^\/keys\/\w+\/+wrapkey$/.test(url.pathname)) {
    const { key } = await (await fetch(`${azure.url}/keys/unseal${url.search}`, { headers })).json();
    url.pathname = `${new URL(key.kid).pathname}/wrapkey`;
  }
  const passed = await fetch(url, { method, headers, ...(method === 'POST' && { body: sent }) });
  return response.writeHead(passed.status, JSON_TYPE).end(await passed.text());
}

/** Google's SDK speaks gRPC, and the mock REST. */
async function serveGoogle(google, request, response) {
  const method = request.url.split('/').at(-1);
  const given = readMessage((await buffer(request)).subarray(5)).bytes(2);
  const ask = async (action, from, to) => {
    const body = JSON.stringify({ [from]: given.toString('base64'), [`${from}Crc32c`]: String(crc32c(given)) });
    const headers = { ...JSON_TYPE, authorization: `Bearer ${google.newToken()}` };
    const passed = await fetch(`${google.url}/v1/${GOOGLE_KEY}:${action}`, { method: 'POST', headers, body });
    return Buffer.from((await passed.json())[to], 'base64');
  };
  const fields = { 1: GOOGLE_KEY };
  if (method === 'Encrypt') fields[2] = await ask('encrypt', 'plaintext', 'ciphertext');
  if (method === 'Decrypt') fields[1] = await ask('decrypt', 'ciphertext', 'plaintext');
  const result = message(fields);
  const header = Buffer.alloc(5);
  header.writeUInt32BE(result.length, 1);
  response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers({ 'grpc-status': '0' });
  response.end(Buffer.concat([header, result]));
}

/** @returns by seal type: Vault's `seal` block and environment, and what Coffer needs to reach the same mock */
export async function startClouds(folder) {
  const [azure, google] = await Promise.all([new AzureCloud().open(), new GoogleCloud().open()]);
  azure.rotate('unseal');
  google.rotate(GOOGLE_KEY);
  const ca = await certify('CN=CA', { authority: true });
  const tls = await certify('CN=cloud', { issuer: ca, names: HOSTS.map((value) => ({ type: 'dns', value })) });
  const [caFile, credentials] = ['cloud-ca.pem', 'google.json'].map((name) => join(folder, name));
  writeFileSync(caFile, ca.certPem);
  writeFileSync(credentials, google.credentials);
  const hosts = createSecureServer({ cert: tls.certPem, key: tls.keyPem, allowHTTP1: true }, (request, response) =>
    request.url.startsWith('/google.') ? serveGoogle(google, request, response) : serveAzure(azure, request, response),
  );
  const front = createServer(awsKms()).on('connect', (_, socket) => {
    socket.unref().write('HTTP/1.1 200 OK\r\n\r\n');
    hosts.emit('connection', socket);
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${front.address().port}`;
  const env = { HTTPS_PROXY: url, NO_PROXY: '', no_proxy: '', SSL_CERT_FILE: caFile };
  const block = (type, settings) =>
    `seal "${type}" {\n${Object.entries(settings)
      .map(([name, value]) => `${name} = "${value}"\n`)
      .join('')}}`;
  const application = { tenant_id: 'tenant', client_id: 'application', client_secret: azure.clientSecret };
  const googleKey = { project: 'p', region: 'global', key_ring: 'r', crypto_key: 'unseal' };
  const awsKey = { region: 'us-east-1', kms_key_id: 'unseal', access_key: 'a', secret_key: 'b' };
  return {
    awskms: { seal: block('awskms', { ...awsKey, endpoint: url }) },
    gcpckms: { seal: block('gcpckms', { ...googleKey, credentials, endpoint: google.url }), env },
    azurekeyvault: {
      seal: block('azurekeyvault', { ...application, vault_name: 'name', key_name: 'unseal', endpoint: azure.url }),
      env,
      cofferEnv: { AZURE_AUTHORITY_HOST: azure.url },
    },
    stop: async () => {
      front.close().closeAllConnections();
      await Promise.all([azure.close(), google.close()]);
    },
  };
}
