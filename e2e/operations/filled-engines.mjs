/** Engines of a Vault with keys in them, as their own program stores them. */
import { createCipheriv, generateKeyPairSync, randomBytes } from 'node:crypto';
import { certify } from '../../libs/testing/dist/certificates/index.js';

const HOUR_NS = 3_600_000_000_000;
const MADE = Date.parse('2020-02-03T04:05:06Z');
const transitKey = (version) => Buffer.alloc(32, version);

/** What the first version of the transit key made of a text. */
export function oldCiphertext(text) {
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', transitKey(1), nonce);
  const sealed = Buffer.concat([nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
  return `vault:v1:${sealed.toString('base64')}`;
}

export function putTransit(server, place) {
  const version = (number) => ({
    key: transitKey(number).toString('base64'),
    hmac_key: transitKey(number).toString('base64'),
    time: new Date(MADE).toISOString(),
    public_key: '',
    convergent_version: 0,
    creation_time: MADE / 1000,
    certificate_chain: null,
  });
  const [none, first, second] = [0, 1, 2].map(version);
  server.put(`${place}/archive/app`, { keys: [none, first, second] }).put(`${place}/policy/app`, {
    name: 'app',
    keys: { 1: first, 2: second },
    derived: false,
    kdf: 0,
    convergent_encryption: false,
    exportable: false,
    min_decryption_version: 1,
    min_encryption_version: 0,
    latest_version: 2,
    archive_version: 2,
    archive_min_version: 0,
    min_available_version: 0,
    deletion_allowed: false,
    type: 0,
    auto_rotate_period: 0,
    Imported: false,
    AllowImportedKeyRotation: false,
  });
}

const idOf = (digit) => `0000000${digit}-0000-4000-8000-000000000000`;

/** A public key as SSH writes it (RFC 4253, section 6.6; RFC 8709). */
function sshLine(publicKey) {
  const sized = (bytes) => Buffer.concat([Buffer.from([0, 0, 0, bytes.length]), bytes]);
  const point = publicKey.export({ type: 'spki', format: 'der' }).subarray(-32);
  return `ssh-ed25519 ${Buffer.concat([sized(Buffer.from('ssh-ed25519')), sized(point)]).toString('base64')}`;
}

export function putSsh(server, place) {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const issuer = {
    id: idOf('c'),
    name: 'hosts',
    public_key: sshLine(publicKey),
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
  server
    .put(`${place}/config/issuers`, { default: issuer.id })
    .put(`${place}/config/issuer/${issuer.id}`, issuer)
    .put(`${place}/roles/people`, {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: 'ann',
      ttl: '1h',
      not_before_duration: 30_000_000_000,
      issuer_ref: issuer.id,
      port: 0,
      role_version: 3,
    });
  return issuer.public_key;
}

export const putTotp = (server, place) =>
  server.put(`${place}/key/phone`, {
    key: 'JBSWY3DPEHPK3PXP',
    issuer: 'shop',
    account_name: 'ann',
    period: 30,
    algorithm: 1,
    digits: 8,
    skew: 1,
  });

export const putDatabase = (server, place) =>
  server
    .put(`${place}/config/shop`, {
      plugin_name: 'postgresql-database-plugin',
      connection_details: {
        connection_url: 'postgres://{{username}}:{{password}}@db/shop',
        username: 'v',
        password: 'p',
      },
      allowed_roles: ['app'],
      root_credentials_rotate_statements: [],
      password_policy: '',
    })
    .put(`${place}/role/app`, {
      db_name: 'shop',
      statements: { creation: ['CREATE ROLE "{{name}}"'], revocation: [] },
      default_ttl: HOUR_NS,
      max_ttl: 2 * HOUR_NS,
      credential_type: 0,
      credential_config: null,
    });

const serialOf = ({ serialNumber }) => serialNumber.match(/../g).join('-');

/** An authority that is not the first by its id, and two certificates, of which one is revoked. */
export async function putPki(server, place) {
  const [root, other] = await Promise.all([1, 2].map((number) => certify(`CN=old ${number}`, { authority: true })));
  const [good, revoked] = await Promise.all(['good', 'revoked'].map((name) => certify(`CN=${name}`, { issuer: root })));
  for (const [id, name, authority] of [
    [idOf('b'), 'main', root],
    [idOf('a'), 'spare', other],
  ])
    server
      .put(`${place}/config/key/${id}`, { id, name: '', private_key: authority.keyPem })
      .put(`${place}/config/issuer/${id}`, {
        id,
        name,
        key_id: id,
        certificate: authority.certPem,
        not_after_behavior: 1,
        usage: 14,
      });
  server
    .put(`${place}/config/issuers`, { default: idOf('b') })
    .put(`${place}/urls`, { issuing_certificates: ['http://old.example.com/ca'], enable_templating: false })
    .put(`${place}/role/web`, {
      issuer: idOf('a'),
      ttl_duration: HOUR_NS,
      allowed_domains_list: ['example.com'],
      allow_subdomains: true,
      allowed_ip_sans_cidr: [{ IP: '10.0.0.0', Mask: '/wAAAA==' }],
      key_type: 'ec',
      key_bits: 256,
      key_usage_list: ['DigitalSignature'],
    })
    .put(`${place}/crls/config`, {});
  for (const certificate of [root, good, revoked])
    server.put(`${place}/certs/${serialOf(certificate)}`, certificate.der);
  server.put(`${place}/revoked/${serialOf(revoked)}`, { revocation_time: MADE / 1000, issuer_id: idOf('b') });
  return { good: serialOf(good), revoked: serialOf(revoked) };
}

/** Auth methods that ask others who somebody is. */
export async function putLoginSettings(server) {
  const { certPem } = await certify('CN=people', { authority: true });
  const tokens = { token_ttl: HOUR_NS, token_type: 0, policies: ['old'], ttl: 0 };
  server
    .put('auth/uuid-jwt/config', {
      oidc_discovery_url: '',
      jwt_validation_pubkeys: [],
      jwks_url: 'http://127.0.0.1:1/',
    })
    .put('auth/uuid-jwt/role/ci', {
      ...tokens,
      role_type: 'jwt',
      user_claim: 'sub',
      bound_audiences: ['here'],
      clock_skew_leeway: 60_000_000_000,
      allowed_redirect_uris: null,
    })
    .put('auth/uuid-kubernetes/config', { host: 'https://127.0.0.1:1', ca_cert: certPem, pem_keys: [], issuer: '' })
    .put('auth/uuid-kubernetes/role/app', {
      ...tokens,
      bound_service_account_names: ['app'],
      bound_service_account_namespaces: ['shop'],
      alias_name_source: 'serviceaccount_uid',
    })
    .put('auth/uuid-ldap/config', {
      ...tokens,
      url: 'ldap://127.0.0.1:1',
      userdn: 'ou=people',
      CaseSensitiveNames: false,
    })
    .put('auth/uuid-ldap/group/ops', { Policies: ['ops'] })
    .put('auth/uuid-ldap/user/ann', { Groups: ['ops'], Policies: ['own'] })
    .put('auth/uuid-cert/cert/people', { ...tokens, Name: 'people', Certificate: certPem, AllowedCommonNames: ['a*'] });
}
