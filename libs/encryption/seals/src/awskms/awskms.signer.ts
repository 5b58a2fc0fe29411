import { awsEndpoint } from '@coffer/aws-client';
import { badRequest, invalidField } from '@coffer/sdk';
import type { ConfiguredKey, ManagedKeySettings, NodeIdentity } from '@coffer/sdk';
import { algorithmOf, identifier, requireNodeIdentity, required } from '../signing-settings.ts';
import { KmsSigningKey } from './kms-signing-key.ts';

/** An ARN, an alias, or the ID of a single-region or multi-region key. Anything else is the name of an alias. */
const QUALIFIED = /^(?:arn:|alias\/|mrk-[\da-f]{32}$|[\da-f]{8}-[\da-f-]{27}$)/;

/** An asymmetric key of AWS KMS. @throws RequestError */
export function awsSigner(settings: ManagedKeySettings, nodeIdentity: NodeIdentity): ConfiguredKey {
  const name = required(settings, 'kms_key');
  const keyType = required(settings, 'key_type').toUpperCase();
  if (!['RSA', 'ECDSA', 'EC'].includes(keyType)) throw invalidField('key_type', 'expected RSA or ECDSA');
  const algorithm = algorithmOf(keyType === 'RSA' ? 'rsa' : 'ec', settings);
  const { access_key: accessKey = '', secret_key: secretKey = '' } = settings;
  if ((accessKey === '') !== (secretKey === '')) throw badRequest('access_key and secret_key must be set together');
  const endpoint = awsEndpoint('endpoint', settings.endpoint);
  if (accessKey === '') requireNodeIdentity(nodeIdentity, 'access_key', endpoint !== '');
  const region = settings.region
    ? identifier(settings, 'region', /^[a-z\d-]+$/)
    : (/^arn:[\w-]+:kms:([\w-]+):/.exec(name)?.[1] ?? '');
  const access = { region, endpoint, accessKey, secretKey };
  const keyId = QUALIFIED.test(name) ? name : `alias/${name}`;
  return { algorithm, scheme: {}, open: (host) => new KmsSigningKey(host, access, keyId, algorithm.type === 'rsa') };
}
