import { readFailureOf, readTextFile } from '@coffer/kernel';
import type { SealOptions, SealType } from '@coffer/sdk';
import type { AccessToken, CloudAccess, SendTokenRequest } from '../cloud/cloud-client.ts';
import { indirectText } from '../indirect-text.ts';
import { isPlainAddress } from '../plain-address.ts';
import { parseCredentials, secretsOf } from './credentials-file.ts';
import { accountTokenRequest, machineTokenRequest, parseServiceAccount } from './service-account.ts';

const ENDPOINT = 'https://cloudkms.googleapis.com';
const METADATA_HOST = 'metadata.google.internal';

/** A key in Google Cloud KMS. */
export const gcpckms: SealType = {
  type: 'gcpckms',
  givesRandom: true,
  read(options) {
    const part = (name: string, ...variables: readonly string[]): string => {
      const text = options.overridable(name, ...variables);
      if (text === undefined || !/^[\w.:-]+$/.test(text))
        throw options.refuse(
          name,
          `${name}: expected a name, as in the console of Google Cloud, or ${String(variables.at(-1))}`,
        );
      return text;
    };
    const project = part('project', 'GOOGLE_PROJECT');
    const region = part('region', 'GOOGLE_REGION');
    const ring = part('key_ring', 'GCPCKMS_WRAPPER_KEY_RING', 'VAULT_GCPCKMS_SEAL_KEY_RING');
    const key = part('crypto_key', 'GCPCKMS_WRAPPER_CRYPTO_KEY', 'VAULT_GCPCKMS_SEAL_CRYPTO_KEY');
    const endpoint = (options.text('endpoint') ?? ENDPOINT).replace(/\/+$/, '');
    if (!/^https?:\/\/[^/\s]+$/.test(endpoint))
      throw options.refuse('endpoint', `endpoint: expected an address such as "${ENDPOINT}"`);
    if (isPlainAddress(endpoint))
      options.caution('Google Cloud KMS is reached without TLS: who is on the way reads the key of the seal');
    const access = readAccess(options);
    const name = `projects/${project}/locations/${region}/keyRings/${ring}/cryptoKeys/${key}`;
    return async () => {
      const { GoogleKey } = await import('./google-key.ts');
      return new GoogleKey(endpoint, name, access);
    };
  },
};

/** By a credentials file; else as the machine that this runs on. */
function readAccess(options: SealOptions): CloudAccess {
  const service = 'Google Cloud KMS';
  const configured = indirectText(options, 'credentials');
  const path = options.environment('GOOGLE_CREDENTIALS', 'GOOGLE_APPLICATION_CREDENTIALS') ?? configured;
  if (path === undefined) {
    const host = options.environment('GCE_METADATA_HOST') ?? METADATA_HOST;
    return { service, secrets: [], isOfMachine: true, tokenRequest: () => machineTokenRequest(host) };
  }
  const refuse = (reason: string): Error => options.refuse('credentials', `credentials: ${reason}`);
  const file = parseCredentials(readCredentials(path, refuse), refuse);
  if (file.type !== 'service_account') {
    const fetchToken = async (send: SendTokenRequest): Promise<AccessToken> =>
      (await import('./library-token.ts')).libraryToken(file, send);
    return { service, secrets: secretsOf(file), fetchToken };
  }
  // Google's library would ignore this file's token_uri.
  const account = parseServiceAccount(file, refuse);
  return { service, secrets: [], tokenRequest: (nowMs) => accountTokenRequest(account, nowMs) };
}

/** An indirect value, and the variable of some, hold the contents of the file. */
function readCredentials(pathOrText: string, refuse: (reason: string) => Error): string {
  if (pathOrText.trimStart().startsWith('{')) return pathOrText;
  try {
    return readTextFile(pathOrText);
  } catch (error) {
    throw refuse(`the file ${pathOrText} cannot be read: ${readFailureOf(error)}`);
  }
}
