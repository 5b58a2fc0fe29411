/** Vault and Coffer with the same configuration, and the services that their auth methods ask. */
import { sign } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createPlainServer } from 'node:http';
import { createServer, request } from 'node:https';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { certify } from '../../../libs/testing/dist/certificates/index.js';
import { runFreeradius, runSlapd } from '../../../libs/testing/dist/databases/index.js';
import { freePort } from '../../../libs/testing/dist/free-port.js';
import { startNode } from '../import-catch-up/servers.mjs';

export const ACCOUNT = '123456789012';
export const INSTANCE = 'i-0123456789abcdef0';
export const USER_ARN = `arn:aws:iam::${ACCOUNT}:user/ann`;

export const LDIF = `dn: dc=example,dc=com
objectClass: dcObject
objectClass: organization
o: Example

dn: cn=ann,dc=example,dc=com
objectClass: person
sn: Ann
userPassword: secret

dn: cn=staff,dc=example,dc=com
objectClass: groupOfNames
member: cn=ann,dc=example,dc=com
`;

/** GitHub, Okta and Kubernetes, by path. */
const JSON_RESPONSES = {
  '/user': { login: 'ann', id: 1 },
  '/orgs/acme': { login: 'acme', id: 7 },
  '/user/orgs': [{ login: 'acme', id: 7 }],
  '/user/teams': [{ name: 'staff', slug: 'staff', organization: { login: 'acme', id: 7 } }],
  '/api/v1/authn': { status: 'SUCCESS', _embedded: { user: { id: 'u1' } } },
  '/api/v1/users/u1/groups': [{ profile: { name: 'staff' } }],
  '/apis/authentication.k8s.io/v1/tokenreviews': {
    status: {
      authenticated: true,
      audiences: ['vault'],
      user: { username: 'system:serviceaccount:shop:web', uid: 'u2' },
    },
  },
};

const awsResult = (action, xml) =>
  `<${action}Response xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><${action}Result>${xml}</${action}Result>
  <ResponseMetadata><RequestId>1</RequestId></ResponseMetadata></${action}Response>`;

/** STS, IAM and EC2, by action. */
const awsResponses = ({ userId, roleTag }) => ({
  GetCallerIdentity: awsResult(
    'GetCallerIdentity',
    `<Arn>${USER_ARN}</Arn><UserId>${userId}</UserId><Account>${ACCOUNT}</Account>`,
  ),
  GetUser: awsResult('GetUser', `<User><Arn>${USER_ARN}</Arn><UserId>${userId}</UserId></User>`),
  DescribeInstances: `<DescribeInstancesResponse><reservationSet><item><ownerId>${ACCOUNT}</ownerId><instancesSet><item>
    <instanceId>${INSTANCE}</instanceId><imageId>ami-1</imageId><instanceState><name>running</name></instanceState>
    <tagSet><item><key>role</key><value>${roleTag}</value></item></tagSet>
    </item></instancesSet></item></reservationSet></DescribeInstancesResponse>`,
});

/** @param {string} folder gets the certificates */
export async function startServices(folder) {
  const ca = await certify('CN=CA', { authority: true });
  const tls = await certify('CN=server', { issuer: ca, names: [{ type: 'ip', value: '127.0.0.1' }] });
  for (const [name, pem] of Object.entries({ ca: ca.certPem, cert: tls.certPem, key: tls.keyPem }))
    writeFileSync(join(folder, `${name}.pem`), pem);
  const aws = { userId: 'AIDAFIRST', roleTag: '' };
  const respond = async (incoming, response) => {
    const action = new URLSearchParams(await text(incoming)).get('Action');
    response.setHeader('Content-Type', action ? 'text/xml' : 'application/json');
    const body = action ? awsResponses(aws)[action] : JSON.stringify(JSON_RESPONSES[incoming.url.split('?')[0]]);
    response.writeHead(body ? 200 : 404).end(body);
  };
  const listeners = [createServer({ cert: tls.certPem, key: tls.keyPem }, respond), createPlainServer(respond)];
  // Vault's Okta client ignores a port. The test has a network namespace of its own.
  await Promise.all([443, 0].map((port, at) => once(listeners[at].listen(port, '127.0.0.1'), 'listening')));
  const [webPort, plainPort] = listeners.map((listener) => listener.address().port);
  const [ldap, radius] = await Promise.all([
    runSlapd({ ldif: LDIF }),
    runFreeradius('shared', { ann: 'secret' }, false),
  ]);
  const stop = async () => {
    for (const listener of listeners) listener.close().closeAllConnections();
    await Promise.all([ldap.program.remove(), radius.program.remove()]);
  };
  return { folder, ca, aws, webPort, plainPort, ldapPort: ldap.port, radiusPort: radius.port, stop };
}

/** One unsealed Raft node, with a plain listener (`url`) and one for client certificates (`tlsPort`). */
export async function startServer(program, name, folder, moreEnv = {}, moreSettings = '') {
  const tlsPort = await freePort();
  const at = (file) => join(folder, file);
  const settings = `listener "tcp" {\n address = "127.0.0.1:${tlsPort}"\n cluster_address = "127.0.0.1:${await freePort()}"
      tls_cert_file = "${at('cert.pem')}"\n tls_key_file = "${at('key.pem')}"\n}
    raw_storage_endpoint = true
    ${moreSettings}`;
  const env = { SSL_CERT_FILE: at('ca.pem'), NODE_EXTRA_CA_CERTS: at('ca.pem'), ...moreEnv };
  return { ...(await startNode(program, name, folder, settings, env)), tlsPort };
}

/** A POST with a client certificate. */
export async function postAs({ tlsPort }, ca, client, path, token) {
  const tls = { ca: ca.certPem, cert: client.certPem, key: client.keyPem, agent: false };
  const headers = token ? { 'X-Vault-Token': token } : {};
  const sent = request(`https://127.0.0.1:${tlsPort}/v1/${path}`, { method: 'POST', headers, ...tls });
  const [response] = await once(sent.end('{}'), 'response');
  return { status: response.statusCode, body: await json(response) };
}

/** A JWT, signed with RS256. */
export function signedJwt(privateKey, claims) {
  const now = Math.floor(Date.now() / 1000);
  const signed = [{ alg: 'RS256' }, { iat: now, exp: now + 3600, ...claims }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
}
