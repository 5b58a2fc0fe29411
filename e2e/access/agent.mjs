/** A registered agent, and the issuer of its tokens. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { read } from './client.mjs';

const ISSUER = 'https://id.example.com';
const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
export const PUBLIC_KEY = publicKey.export({ type: 'spki', format: 'pem' });

export function signed(claims) {
  const parts = [{ alg: 'ES256', kid: 'k' }, claims].map((part) =>
    Buffer.from(JSON.stringify(part)).toString('base64url'),
  );
  const signature = sign('sha256', Buffer.from(parts.join('.')), { key: privateKey, dsaEncoding: 'ieee-p1363' });
  return [...parts, signature.toString('base64url')].join('.');
}

/**
 * Its ceiling is `base` and `guard`. The issuer names an entity by its ID.
 *
 * @param {import('./client.mjs').Client} root
 * @param {string} namespace
 */
export async function registerAgent(root, namespace) {
  const profile = `${namespace}sys/config/oauth-resource-server/idp`;
  const keys = [{ key_id: 'k', pem: PUBLIC_KEY }];
  await root.write(profile, { issuer_id: ISSUER, use_jwks: false, public_keys: keys, no_default_policy: true });
  const dataAt = async (path) => (await root.must(read(path))).data;
  const namespaceId = namespace ? (await dataAt(namespace.replace(/(\w+)\/$/, 'sys/namespaces/$1'))).id : 'root';
  const accessor = `oauth-resource-server_${namespaceId}_${(await dataAt(profile)).config_id}`;
  const addAlias = (id) =>
    root.write(`${namespace}identity/entity-alias`, {
      name: id,
      external_id: id,
      canonical_id: id,
      mount_accessor: accessor,
    });
  const entity = (await root.write(`${namespace}identity/entity`, { name: 'agent' })).data.id;
  await addAlias(entity);
  await root.write(`${namespace}identity/agent-registry/register`, {
    display_name: 'agent',
    entity_id: entity,
    ceiling_policies: ['base', 'guard'],
    no_default_ceiling_policy: true,
  });
  const tokenFor = (user, rules) =>
    signed({
      iss: ISSUER,
      sub: user,
      act: { sub: entity },
      iat: Math.floor(Date.now() / 1000),
      exp: Math.floor(Date.now() / 1000) + 3600,
      authorization_details: rules.map((rule) => ({
        type: 'vault:path_access',
        subscribe_event_types: ['*'],
        ...rule,
      })),
    });
  return { entity, addAlias, tokenFor };
}
