import { each, isData, one } from './objects.ts';
import type { Data, Kind, MountKinds } from './objects.ts';

/** A destroyed or deleted version has no data, and its state is in the metadata. */
const versionsOf = (name: string, { versions }: Data): readonly Kind[] =>
  Object.entries(isData(versions) ? versions : {})
    .filter(([, version]) => isData(version) && version.destroyed !== true)
    .map(([version]) => ({ path: `data/${name}`, version, only: ['data'], secret: true }));

const KV1: MountKinds = { kinds: [{ path: '', list: '', tree: true, secret: true, isState: true }] };

export const KV2: MountKinds = {
  kinds: [
    one('config'),
    each('metadata', { tree: true, isState: true, privateFields: ['custom_metadata'], children: versionsOf }),
  ],
  unreadable: 'the data of deleted versions',
};

/** Reading a static role's credentials returns the current ones, and issues none. */
const staticRoles = (list: string, credentials: string, only: readonly string[], tree = false): Kind =>
  each(list, { tree, children: (name) => [one(`${credentials}/${name}`, { only, secret: true })] });

/** Each server hashes the token with its own salt. */
const SALTED = { ignore: ['borrower_client_token'] };

const LDAP: MountKinds = {
  kinds: [
    one('config'),
    each('role', { tree: true }),
    staticRoles('static-role', 'static-cred', ['username', 'password'], true),
    each('library', { tree: true, children: (name) => [one(`library/${name}/status`, SALTED)] }),
  ],
  unreadable: 'the bind password, and the passwords of library accounts',
};

const PKI: MountKinds = {
  kinds: [
    ...['acme', 'auto-tidy', 'cluster', 'crl', 'issuers', 'keys', 'urls'].map((name) => one(`config/${name}`)),
    each('issuers', { path: 'issuer/' }),
    each('keys', { path: 'key/' }),
    each('roles'),
    each('certs', { path: 'cert/', isState: true, only: ['certificate', 'revocation_time'] }),
    each('certs/revoked', { isState: true, nameOnly: true }),
    each('eab', { isState: true, nameOnly: true }),
    each('acme/mgmt/account/keyid', { isState: true, only: ['status', 'contacts', 'directory'] }),
  ],
  // Reading a CRL can make a server rebuild it.
  unreadable: 'private keys and CRLs (certificates and revocations are compared)',
};

const credentials = (what: string, ...kinds: readonly Kind[]): MountKinds => ({ kinds, unreadable: what });

/** By mount type; `kv` is version 1. */
export const ENGINE_OBJECTS: ReadonlyMap<string, MountKinds> = new Map(
  Object.entries({
    kv: KV1,
    cubbyhole: { kinds: [], unreadable: 'secrets, which only their own token can read' },
    transit: credentials(
      'symmetric and private keys (versions, creation times and public keys are compared)',
      ...[one('config/keys'), one('cache-config'), each('keys', { tree: true })],
    ),
    pki: PKI,
    ssh: credentials(
      'the private key, and one-time passwords',
      one('config/ca'),
      one('config/zeroaddress'),
      each('roles'),
    ),
    totp: credentials('the shared keys', each('keys')),
    database: credentials(
      'the passwords and private keys of connections',
      ...[
        each('config'),
        each('roles'),
        staticRoles('static-roles', 'static-creds', ['username', 'password', 'rsa_private_key']),
      ],
    ),
    ldap: LDAP,
    aws: credentials(
      'the secret key',
      ...[one('config/root'), one('config/lease'), each('roles')],
      // Coffer knows the IAM user by its name, and has no `id`.
      { ...staticRoles('static-roles', 'static-creds', ['access_key', 'secret_key']), ignore: ['id'] },
    ),
    consul: credentials('the management token', one('config/access'), each('roles')),
    rabbitmq: credentials('the connection', one('config/lease'), each('roles')),
    kubernetes: credentials('the service account token', one('config'), each('roles')),
    nomad: credentials('the management token', one('config/access'), one('config/lease'), each('role')),
    terraform: credentials('the API token', one('config'), each('role')),
    azure: credentials('the client secret', one('config'), each('roles')),
    gcp: credentials(
      'the credentials and the keys of service accounts',
      one('config'),
      ...['roleset', 'static-account', 'impersonated-account'].map((name) => each(`${name}s`, { path: `${name}/` })),
    ),
    gcpkms: credentials('the credentials', ...[one('config'), each('keys', { path: 'keys/config/' })]),
    alicloud: credentials('the secret key', one('config'), each('role')),
    mongodbatlas: credentials('the private key', one('config'), each('roles')),
  }),
);
