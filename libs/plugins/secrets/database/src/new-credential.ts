import type { RequestContext } from '@coffer/sdk';
import { makingPair, pemOf } from '@coffer/x509';
import { certify } from './client-certificate.ts';
import type { Connection } from './connection.ts';
import { newPassword } from './credential.ts';
import type { Database } from './database.ts';
import type { Role } from './role.ts';
import type { NameParts } from './user-name.ts';

export interface NewCredential {
  /** What the client gets beside the name. Secret. */
  readonly data: Readonly<Record<string, string>>;
  /** Secret. */
  readonly password: string;
  /** For `{{public_key}}` and `{{subject}}` in statements. */
  readonly values: Readonly<Record<string, string>>;
}

/** By which a new user gets in. @throws RequestError */
export async function newCredential(
  database: Database,
  connection: Connection,
  { credential, maxTtlSeconds }: Role,
  names: NameParts & { readonly Username: string },
  { leaseTerms }: Pick<RequestContext, 'leaseTerms'>,
): Promise<NewCredential> {
  const { mount } = database;
  // Statements may ask for a password all the same: it has to be one that nobody can guess.
  const password = await newPassword(database, connection, credential);
  if (credential.type === 'rsa_private_key') {
    const { secret, publicKey } = await mount.offLoop(makingPair, credential.keyBits);
    const data = { rsa_private_key: pemOf('PRIVATE KEY', secret) };
    return { data, password, values: { public_key: pemOf('PUBLIC KEY', publicKey) } };
  }
  if (credential.type !== 'client_certificate') return { data: { password }, password, values: {} };
  // It is good for as long as the lease may be renewed: the user ends with the lease.
  const ttlSeconds = maxTtlSeconds || mount.system.maxLeaseTtlSeconds();
  const { expiresMs } = leaseTerms({ ttlSeconds, maxTtlSeconds });
  const made = await certify(mount, credential, names, expiresMs);
  return {
    data: {
      client_certificate: made.certificate,
      private_key: made.privateKey,
      private_key_type: credential.keyType,
    },
    password,
    values: { subject: `/CN=${made.commonName}` },
  };
}
