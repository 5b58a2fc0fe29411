import { createPublicKey } from 'node:crypto';
import { CloudClient, CloudFailure, textOf } from '@coffer/cloud-client';
import type { CloudAccess } from '@coffer/cloud-client';
import { googleAccess, parseCredentials } from '@coffer/cloud-client/google';
import { crc32c } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { KeyConfigurationError, invalidField } from '@coffer/sdk';
import type { ConfiguredKey, ManagedKeySettings, NodeIdentity, SigningHash, SigningService } from '@coffer/sdk';
import { awaitNewKey } from '../propagation.ts';
import { endpointOf, identifier, requireNodeIdentity, required } from '../signing-settings.ts';
import { ENDPOINT, SCOPE } from './gcpckms.seal.ts';
import { bytesOf } from './google-key.ts';

const SERVICE = { service: 'Google Cloud KMS', scope: SCOPE };
const ALGORITHMS = [
  'ec_sign_p256_sha256',
  'ec_sign_p384_sha384',
  ...['pss', 'pkcs1'].flatMap((padding) =>
    ['2048_sha256', '3072_sha256', '4096_sha256', '4096_sha512'].map((size) => `rsa_sign_${padding}_${size}`),
  ),
];
const ALREADY_EXISTS = 409;

interface KeyVersion {
  /** URL of the key ring. */
  readonly ring: string;
  readonly name: string;
  readonly version: string;
  readonly algorithm: string;
}

/** A version of an asymmetric key of Google Cloud KMS. Its algorithm fixes padding and hash. @throws RequestError */
export function googleSigner(settings: ManagedKeySettings, nodeIdentity: NodeIdentity): ConfiguredKey {
  const algorithm = required(settings, 'algorithm').toLowerCase();
  if (!ALGORITHMS.includes(algorithm)) throw invalidField('algorithm', `expected one of ${ALGORITHMS.join(', ')}`);
  const [, bits, hash] = /(\d+)_(sha\d+)$/.exec(algorithm) ?? [];
  const type = algorithm.startsWith('ec') ? 'ec' : 'rsa';
  const part = (name: string): string => identifier(settings, name);
  const location = `projects/${part('project')}/locations/${part('region')}`;
  const key = {
    ring: `${endpointOf(settings, ENDPOINT)}/v1/${location}/keyRings/${part('key_ring')}`,
    name: part('crypto_key'),
    version: settings.crypto_key_version ? identifier(settings, 'crypto_key_version', /^[1-9]\d*$/) : '1',
    algorithm: algorithm.toUpperCase(),
  };
  const access = accessOf(settings, nodeIdentity);
  const padding = algorithm.includes('pss') ? 'pss' : 'pkcs1v15';
  return {
    algorithm: { type, bits: Number(bits) },
    scheme: { hash: hash as SigningHash, ...(type === 'rsa' && { padding }) },
    open: ({ clock }) => serviceOf(new CloudClient(access, clock), key, clock),
  };
}

function accessOf({ credentials, endpoint }: ManagedKeySettings, nodeIdentity: NodeIdentity): CloudAccess {
  const invalid = (reason: string): Error => invalidField('credentials', reason);
  const file = credentials === undefined ? undefined : parseCredentials(credentials, invalid);
  // Other types name files, programs and URLs, which the server would read for the caller.
  if (file && file.type !== 'service_account') throw invalid('expected the JSON key of a service account');
  if (!file) requireNodeIdentity(nodeIdentity, 'credentials', endpoint !== undefined);
  return googleAccess(SERVICE, { credentials: file, refuse: invalid }, process.env);
}

function serviceOf(client: CloudClient, { ring, name, version, algorithm }: KeyVersion, clock: Clock): SigningService {
  const url = `${ring}/cryptoKeys/${name}/cryptoKeyVersions/${version}`;
  const find: SigningService['find'] = async (_version, signal) => {
    const found = await client.call({ url: `${url}/publicKey`, signal });
    if (!found) return undefined;
    const pem = textOf(found.pem);
    if (String(found.pemCrc32c) !== String(crc32c(Buffer.from(pem))))
      throw new Error('the public key from Google Cloud KMS was corrupted in transit: checksum mismatch');
    if (found.algorithm !== algorithm)
      throw new KeyConfigurationError(`algorithm: the key has ${textOf(found.algorithm).toLowerCase()}`);
    return { publicKey: createPublicKey(pem).export({ format: 'der', type: 'spki' }).toString('base64') };
  };
  return {
    find,
    async generate(_bits, signal) {
      if (version !== '1') throw new KeyConfigurationError('crypto_key_version: only version 1 can be generated');
      const body = { purpose: 'ASYMMETRIC_SIGN', versionTemplate: { algorithm, protectionLevel: 'HSM' } };
      try {
        if (!(await client.call({ url: `${ring}/cryptoKeys?cryptoKeyId=${name}`, body, signal })))
          throw new Error('key_ring: Google Cloud KMS has no such key ring');
      } catch (error) {
        // An earlier attempt has created it.
        if (!(error instanceof CloudFailure) || error.cloudStatus !== ALREADY_EXISTS) throw error;
      }
      return awaitNewKey(clock, signal, async () => {
        const created = await client.call({ url, signal });
        return created && created.state !== 'PENDING_GENERATION' ? find(undefined, signal) : undefined;
      });
    },
    async sign(digest, { hash }, _pinned, signal) {
      const body = { digest: { [hash]: Buffer.from(digest).toString('base64') }, digestCrc32c: String(crc32c(digest)) };
      return bytesOf('signature', await client.ask(`${url}:asymmetricSign`, body, signal));
    },
    close: () => client.close(),
  };
}
