import { createHash, createHmac } from 'node:crypto';
import type { Hash, Hmac } from 'node:crypto';
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { awsClientConfig } from '@coffer/aws-client/client-config';
import { DEFAULT_REGION, ambientRegion } from '@coffer/aws-client/region';
import { LoginError } from '@coffer/login-method';
import type { LoginMethod, LoginSession } from '@coffer/login-method';
import { SignatureV4 } from '@smithy/signature-v4';
import { instanceProof } from './instance-proof.ts';

const BODY = 'Action=GetCallerIdentity&Version=2011-06-15';

export const awsLogin: LoginMethod = {
  defaultPath: 'aws',
  help: `Usage: {program} login -method=aws [CONFIG K=V...]

  The AWS auth method allows IAM users and roles to authenticate with a signed
  sts:GetCallerIdentity request. Credentials come from the command line, the
  environment (AWS_ACCESS_KEY_ID and others), ~/.aws/credentials, or the
  instance metadata service, in this order:

      $ {program} login -method=aws role=my-role

Configuration:

  aws_access_key_id=<string>
      Access key to sign with.

  aws_secret_access_key=<string>
      Secret access key to sign with.

  aws_security_token=<string>
      Session token of temporary credentials.

  header_value=<string>
      Value of the X-Vault-AWS-IAM-Server-ID header, if the mount requires one.

  nonce=<string>
      With type=ec2: the nonce that this instance must send at each later
      login. If the first login omits it, the server generates one.

  region=<string>
      STS region to sign for (default: us-east-1). "auto" uses the region of
      the environment, of ~/.aws/config, or of this instance.

  role=<string>
      Name of the role (default: the name of the IAM user or role).

  type=<string>
      "iam" (the default), or "ec2" for the identity document of this instance.`,
  async login(session) {
    const { path, config, send } = session;
    const { role = '', type = 'iam', nonce } = config;
    if (type !== 'iam' && type !== 'ec2') throw new LoginError('type: expected "iam" or "ec2"');
    const proof = type === 'ec2' ? { ...(await instanceProof()), nonce } : await signedRequest(session);
    return send({ method: 'PUT', path: `auth/${path}/login`, body: { role, ...proof } });
  },
};

/** A request by which STS tells who has signed it. */
async function signedRequest({ config, env }: LoginSession): Promise<Readonly<Record<string, string>>> {
  const { header_value: serverId, region: wanted = DEFAULT_REGION } = config;
  const region = wanted === 'auto' ? ((await ambientRegion(env)) ?? DEFAULT_REGION) : String(wanted);
  const hostname = region === DEFAULT_REGION ? 'sts.amazonaws.com' : `sts.${region}.amazonaws.com${suffixOf(region)}`;
  const signer = new SignatureV4({
    service: 'sts',
    region,
    credentials: credentialsOf(config, region),
    sha256: Sha256,
  });
  const { headers } = await signer
    .sign({
      method: 'POST',
      protocol: 'https:',
      hostname,
      path: '/',
      headers: {
        host: hostname,
        'content-type': 'application/x-www-form-urlencoded; charset=utf-8',
        ...(typeof serverId === 'string' && serverId !== '' ? { 'x-vault-aws-iam-server-id': serverId } : {}),
      },
      body: BODY,
    })
    .catch((error: unknown) => {
      throw new LoginError(`no AWS credentials found: ${(error as Error).message}`);
    });
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  return {
    iam_http_request_method: 'POST',
    iam_request_url: base64(`https://${hostname}/`),
    iam_request_body: base64(BODY),
    iam_request_headers: base64(JSON.stringify(headers)),
  };
}

const suffixOf = (region: string): string => (region.startsWith('cn-') ? '.cn' : '');

function credentialsOf(config: LoginSession['config'], region: string) {
  const { aws_access_key_id: id, aws_secret_access_key: secret, aws_security_token: token } = config;
  if (typeof id !== 'string' || typeof secret !== 'string') {
    const { requestHandler } = awsClientConfig({ region });
    return defaultProvider({ clientConfig: { requestHandler } });
  }
  return { accessKeyId: id, secretAccessKey: secret, ...(typeof token === 'string' ? { sessionToken: token } : {}) };
}

/** SHA-256 as AWS's signer wants it: with a key it is an HMAC. */
class Sha256 {
  readonly #hash: Hash | Hmac;

  constructor(key?: Bytes) {
    this.#hash = key === undefined ? createHash('sha256') : createHmac('sha256', bytesOf(key));
  }

  update(data: Bytes): void {
    this.#hash.update(bytesOf(data));
  }

  digest(): Promise<Uint8Array> {
    return Promise.resolve(this.#hash.digest());
  }
}

type Bytes = string | ArrayBuffer | ArrayBufferView;

function bytesOf(data: Bytes): Uint8Array {
  if (typeof data === 'string') return Buffer.from(data);
  return ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
}
