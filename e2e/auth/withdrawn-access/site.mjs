/** Two nodes, and in each of two namespaces all that a login can obtain credentials from. */
import { join } from 'node:path';
import { runPostgresqlWithPasswords } from '../../../libs/testing/dist/databases/index.js';
import { Cluster } from '../../harness/cluster.mjs';
import { freePort } from '../../harness/program.mjs';
import { CALLBACK, startProviders } from './providers.mjs';
import { Client } from './trial.mjs';

const NAMESPACES = ['', 'team/'];

const APP_POLICY = `
path "kv/*" { capabilities = ["read", "list", "subscribe"], subscribe_event_types = ["*"] }
path "sys/events/subscribe/*" { capabilities = ["read"] }
path "database/creds/app" { capabilities = ["read"] }
path "auth/token/create" { capabilities = ["update"] }
path "auth/token/create-orphan" { capabilities = ["update"] }`;
const SCIM_POLICY = 'path "identity/scim/v2/*" { capabilities = ["create", "read", "update", "patch", "delete"] }';

async function addEngines(client, postgresql) {
  for (const type of ['kv', 'database']) await client.write(`sys/mounts/${type}`, { type });
  await client.write('kv/app', { key: 'value' });
  await client.write('database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `${postgresql.url}?sslmode=disable`,
    allowed_roles: 'app',
  });
  await client.write('database/roles/app', {
    db_name: 'shop',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
  });
  await client.write('sys/policies/acl/app', { policy: APP_POLICY });
  for (const name of ['second', 'third'])
    await client.write(`sys/policies/acl/${name}`, { policy: `path "${name}/*" { capabilities = ["read"] }` });
}

/** @returns the ID and secret of a client of the OIDC provider */
async function addOidcClient(client) {
  await client.write('identity/oidc/client/app', { redirect_uris: CALLBACK, assignments: 'allow_all' });
  const { client_id, client_secret } = (await client.must('GET', 'identity/oidc/client/app')).data;
  return { client_id, client_secret };
}

/** @returns the token of a directory that may adopt entities */
async function addScimClient(client) {
  await client.write('sys/policies/acl/scim', { policy: SCIM_POLICY });
  await client.write('auth/token/roles/scim', { allowed_entity_aliases: 'directory', orphan: true });
  const { auth } = await client.write('auth/token/create/scim', { entity_alias: 'directory', policies: ['scim'] });
  await client.write('identity/scim/client/directory', {
    access_grant_principal: auth.entity_id,
    allow_user_adoption: true,
  });
  return auth.client_token;
}

/** @param {string} folder for certificates @param {AsyncDisposableStack} started gets what must be stopped */
export async function startSite(folder, started) {
  const providers = await startProviders(folder, started);
  const postgresql = await runPostgresqlWithPasswords();
  started.defer(() => postgresql.program.remove());
  const tlsPorts = { 'node-1': await freePort(), 'node-2': await freePort() };
  const settings = ({ id }) => `listener "tcp" {
    address       = "127.0.0.1:${tlsPorts[id]}"
    tls_cert_file = "${join(folder, 'cert.pem')}"
    tls_key_file  = "${join(folder, 'key.pem')}"
  }`;
  const cluster = await Cluster.start({ nodes: 2, env: providers.env, settings });
  started.defer(() => cluster.stop());
  const nodes = cluster.nodes.map(({ id, url }) => ({ id, url, tlsPort: tlsPorts[id] }));

  const oidcClients = {};
  const scimTokens = {};
  for (const namespace of NAMESPACES) {
    if (namespace !== '') await cluster.must('POST', `sys/namespaces/${namespace.slice(0, -1)}`, {});
    const client = new Client(nodes[0], cluster.token, namespace);
    await addEngines(client, postgresql);
    oidcClients[namespace] = await addOidcClient(client);
    scimTokens[namespace] = await addScimClient(client);
  }
  return { nodes, token: cluster.token, namespaces: NAMESPACES, providers, postgresql, oidcClients, scimTokens };
}
