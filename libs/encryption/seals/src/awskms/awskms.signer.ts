import { CreateAliasCommand, CreateKeyCommand, GetPublicKeyCommand, KMSClient, SignCommand } from '@aws-sdk/client-kms';
import type { KeySpec, SigningAlgorithmSpec } from '@aws-sdk/client-kms';
import { askAws, awsClientConfig, awsEndpoint } from '@coffer/aws-client';
import type { AskOptions } from '@coffer/aws-client';
import { KeyConfigurationError, badRequest } from '@coffer/sdk';
import type { ConfiguredKey, ManagedKeySettings, NodeIdentity, ProviderPublicKey, SigningService } from '@coffer/sdk';
import { algorithmOf, identifier, requireNodeIdentity, required } from '../signing-settings.ts';

/** An ARN, an alias, or the ID of a single-region or multi-region key. Anything else is the name of an alias. */
const QUALIFIED = /^(?:arn:|alias\/|mrk-[\da-f]{32}$|[\da-f]{8}-[\da-f-]{27}$)/;

/** An asymmetric key of AWS KMS. @throws RequestError */
export function awsSigner(settings: ManagedKeySettings, nodeIdentity: NodeIdentity): ConfiguredKey {
  const name = required(settings, 'kms_key');
  const keyType = required(settings, 'key_type').toUpperCase();
  if (!['RSA', 'ECDSA', 'EC'].includes(keyType)) throw badRequest('key_type: expected RSA or ECDSA');
  const algorithm = algorithmOf(keyType === 'RSA' ? 'rsa' : 'ec', settings);
  const { access_key: accessKey = '', secret_key: secretKey = '' } = settings;
  if ((accessKey === '') !== (secretKey === '')) throw badRequest('access_key and secret_key must be set together');
  const endpoint = awsEndpoint('endpoint', settings.endpoint);
  if (accessKey === '') requireNodeIdentity(nodeIdentity, 'access_key', endpoint !== '');
  const region = settings.region
    ? identifier(settings, 'region', /^[a-z\d-]+$/)
    : (/^arn:[\w-]+:kms:([\w-]+):/.exec(name)?.[1] ?? '');
  const connect = (maxRetries: number): KMSClient =>
    new KMSClient(awsClientConfig({ region, endpoint, accessKey, secretKey, maxRetries }));
  const keyId = QUALIFIED.test(name) ? name : `alias/${name}`;
  return { algorithm, scheme: {}, open: () => serviceOf(connect, keyId, algorithm.type === 'rsa') };
}

function serviceOf(connect: (retries: number) => KMSClient, keyId: string, isRsa: boolean): SigningService {
  const client = connect(1);
  const closed = new AbortController();
  const publicKeyOf = async (KeyId: string | undefined, options: AskOptions): Promise<ProviderPublicKey> => {
    const { PublicKey: der } = await client.send(new GetPublicKeyCommand({ KeyId }), options);
    if (!der) throw new Error('the response has no public key');
    return { publicKey: Buffer.from(der).toString('base64') };
  };
  return {
    find: (_version, signal) =>
      askAws('AWS KMS failed to return the public key', signal, closed.signal, (options) =>
        publicKeyOf(keyId, options).catch((error: unknown) => {
          if ((error as Error).name === 'NotFoundException') return undefined;
          throw error;
        }),
      ),
    async generate(bits, signal) {
      if (!keyId.startsWith('alias/')) throw new KeyConfigurationError('kms_key: expected an alias to generate a key');
      const spec = `${isRsa ? 'RSA_' : 'ECC_NIST_P'}${String(bits)}` as KeySpec;
      const create = new CreateKeyCommand({ KeySpec: spec, KeyUsage: 'SIGN_VERIFY', Description: `Coffer ${keyId}` });
      // A retry would create a second key.
      const once = connect(0);
      return askAws('AWS KMS failed to create the key', signal, closed.signal, async (options) => {
        const id = (await once.send(create, options)).KeyMetadata?.KeyId;
        await client.send(new CreateAliasCommand({ AliasName: keyId, TargetKeyId: id }), options);
        return publicKeyOf(id, options);
      }).finally(() => once.destroy());
    },
    async sign(digest, { hash, padding }, _pinned, signal) {
      const family = isRsa ? `RSASSA_${padding === 'pss' ? 'PSS' : 'PKCS1_V1_5'}` : 'ECDSA';
      const SigningAlgorithm = `${family}_SHA_${hash.slice(3)}` as SigningAlgorithmSpec;
      // RAW messages are limited to 4,096 bytes, which a CRL exceeds.
      const command = new SignCommand({ KeyId: keyId, Message: digest, MessageType: 'DIGEST', SigningAlgorithm });
      const { Signature: signature } = await askAws('AWS KMS failed to sign', signal, closed.signal, (options) =>
        client.send(command, options),
      );
      if (!signature) throw new Error('the response of AWS KMS has no signature');
      return signature;
    },
    close() {
      closed.abort();
      client.destroy();
    },
  };
}
