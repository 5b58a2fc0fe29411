import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

export type { Data } from './whole-node.fixture.ts';

export const store = new InmemBackend();
const { handle, ...opened } = await wholeNode(store, 1 << 20);
export const { node, rootToken, close } = opened;

export interface Answer {
  readonly status: number;
  readonly text: string;
  readonly body: { readonly data?: Data; readonly auth?: Data };
}

export async function ask(namespace: string, token: string, operation: Operation, path: string, data: Data = {}) {
  const located = await node.namespaces.resolve(namespace, path);
  const rendered = await handle(located, token, operation, data);
  const text = typeof rendered.body === 'string' || Buffer.isBuffer(rendered.body) ? rendered.body.toString() : '';
  return { status: rendered.status, text, body: (text.startsWith('{') ? JSON.parse(text) : {}) as Answer['body'] };
}

/** @returns the data of an answer that must be good */
export async function made(
  namespace: string,
  path: string,
  data: Data = {},
  operation: Operation = 'update',
): Promise<Data> {
  const { status, text, body } = await ask(namespace, rootToken, operation, path, data);
  if (status >= 300) throw new Error(`${operation} ${namespace}${path}: ${String(status)} ${text}`);
  return body.data ?? body.auth ?? {};
}

/** In all that the victim keeps, and in nothing that is sent by others. */
export const HUSH = 'hush-of-the-victim';
export const ADMIN = `path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo"] }`;

/** Mounts of both tenants: `<table>/<type>`. Those left out differ from these in nothing that the core looks at. */
const MOUNTS = [
  'mounts/kv',
  'mounts/transit',
  'mounts/totp',
  'mounts/ssh',
  'auth/userpass',
  'auth/approle',
  'auth/cert',
];

/** A namespace with an administrator. @returns the administrator's token */
async function tenant(name: string): Promise<string> {
  await made('', `sys/namespaces/${name}`);
  for (const mount of MOUNTS) await made(name, `sys/${mount}`, { type: mount.split('/')[1] });
  await made(name, 'sys/policies/acl/admin', { policy: ADMIN });
  return String((await made(name, 'auth/token/create', { policies: ['admin'] })).client_token);
}

export const attacker = await tenant('red');
export const owner = await tenant('blue');

export type Things = Readonly<Record<string, readonly unknown[]>>;

/**
 * Makes something of each kind that the core keeps.
 *
 * @param word the names of all of them
 * @param hush what they hold
 * @returns them by the names of the fields that take them
 */
export async function furnish(namespace: string, word: string, hush: string): Promise<Things> {
  const blue = (path: string, data?: Data, operation?: Operation) => made(namespace, path, data, operation);
  await blue(`kv/${word}`, { value: hush });
  await blue(`cubbyhole/${word}`, { value: hush });
  await blue(`transit/keys/${word}`);
  await blue(`sys/policies/acl/${word}`, { policy: `path "${hush}" { capabilities = ["read"] }` });
  await blue(`sys/policies/password/${word}`, { policy: `length = 20 rule "charset" { charset = "abc${hush}" }` });
  await blue(`sys/namespaces/${word}`, { custom_metadata: { of: hush } });
  await blue(`auth/userpass/users/${word}`, { password: hush });
  await blue(`auth/token/roles/${word}`, { allowed_policies: [word] });
  await blue(`auth/approle/role/${word}`, { policies: [hush] });
  const { role_id: roleId } = await blue(`auth/approle/role/${word}/role-id`, {}, 'read');
  const { secret_id_accessor: secretAccessor } = await blue(`auth/approle/role/${word}/secret-id`, {
    metadata: JSON.stringify({ of: hush }),
  });
  const login = await blue(`auth/userpass/login/${word}`, { password: hush });
  const token = await blue('auth/token/create', { policies: [word], meta: { of: hush }, display_name: hush });
  const entity = await blue('identity/entity', { name: word, metadata: { of: hush } });
  const group = await blue('identity/group', {
    name: word,
    member_entity_ids: [entity.id],
    metadata: { of: hush },
  });
  const external = await blue('identity/group', { name: `${word}-2`, type: 'external', metadata: { of: hush } });
  const { data: auth = {} } = (await ask(namespace, rootToken, 'read', 'sys/auth')).body;
  const { accessor } = auth['userpass/'] as { readonly accessor: string };
  const alias = await blue('identity/entity-alias', {
    name: word,
    mount_accessor: accessor,
    canonical_id: entity.id,
  });
  const groupAlias = await blue('identity/group-alias', {
    name: word,
    mount_accessor: accessor,
    canonical_id: external.id,
  });
  const method = await blue('identity/mfa/method/totp', { issuer: hush, method_name: word });
  await blue(`identity/mfa/login-enforcement/${word}`, {
    mfa_method_ids: [method.method_id],
    identity_group_ids: [group.id],
  });
  await blue(`identity/oidc/key/${word}`, { allowed_client_ids: ['*'], algorithm: 'ES256' });
  await blue(`identity/oidc/role/${word}`, { key: word, template: `{"of": "${hush}"}` });
  const { client_id: clientId } = await (async () => {
    await blue(`identity/oidc/client/${word}`, { key: word, redirect_uris: [`https://${hush}`] });
    return blue(`identity/oidc/client/${word}`, {}, 'read');
  })();
  const issuer = `sys/config/oauth-resource-server/${word}`;
  await blue(issuer, { issuer_id: `https://${hush}`, jwks_uri: `https://${hush}/keys` });
  const { config_id: configId } = await blue(issuer, {}, 'read');
  const agent = await blue('identity/agent-registry/register', {
    display_name: word,
    entity_id: entity.id,
    description: hush,
  });
  await blue(`identity/scim/client/${word}`, { access_grant_principal: entity.id, alias_mount_accessor: accessor });
  await blue(`sys/events/webhooks/${word}`, { url: `https://${hush}.example` });
  // Its name is in the list of those who are locked out.
  for (let failure = 0; failure < 5; failure++)
    await ask(namespace, '', 'update', `auth/userpass/login/${hush}`, { password: 'wrong' });
  const { keys: leases } = await blue(`sys/leases/lookup/auth/userpass/login/${word}/`, {}, 'list');
  const lease = `auth/userpass/login/${word}/${String((leases as readonly string[])[0])}`;
  const entities = [entity.id, login.entity_id];
  const ids = [entity.id, group.id, external.id, alias.id, groupAlias.id, method.method_id, agent.id];
  const places = [word, `${namespace}/kv/${word}`, `../${namespace}/kv/${word}`, `auth/userpass/login/${word}`, lease];
  return {
    token: [token.client_token, login.client_token],
    accessor: [token.accessor, login.accessor],
    secret_id_accessor: [secretAccessor],
    role_id: [roleId],
    lease_id: [lease],
    url_lease_id: [lease],
    prefix: places,
    path: places,
    paths: places,
    from: [`${namespace}/kv`, `../${namespace}/kv`],
    to: [`${namespace}/taken`],
    id: ids,
    canonical_id: ids,
    entity_id: entities,
    entity_ids: entities,
    member_entity_ids: entities,
    identity_entity_ids: entities,
    from_entity_ids: entities,
    to_entity_id: entities,
    member_group_ids: [group.id, external.id],
    identity_group_ids: [group.id, external.id],
    method_id: [method.method_id],
    mfa_method_ids: [method.method_id],
    mount_accessor: [accessor],
    alias_mount_accessor: [accessor],
    auth_method_accessors: [accessor],
    alias_id: [alias.id, groupAlias.id],
    client_id: [clientId],
    client_ids: [clientId],
    config_id: [configId],
    display_name: [word],
    access_grant_principal: entities,
    allowed_client_ids: [clientId],
    policies: [word],
    policy: [ADMIN],
  };
}
