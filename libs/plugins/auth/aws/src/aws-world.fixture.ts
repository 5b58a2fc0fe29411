import { execFileSync } from 'node:child_process';
import { sign } from 'node:crypto';
import { CreateAccessKeyCommand, CreateRoleCommand, CreateUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { EC2Client, RunInstancesCommand } from '@aws-sdk/client-ec2';
import type { RunInstancesCommandInput } from '@aws-sdk/client-ec2';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { runMoto } from '@coffer/testing/databases';
import type { RunningMoto } from '@coffer/testing/databases';
import { AwsMethod } from './aws.engine.ts';
import { awsLogin } from './aws.login.ts';

export const ACCOUNT = '123456789012';
export const REGION = 'us-east-1';
const TRUST = '{"Version":"2012-10-17","Statement":[]}';

type Fields = Readonly<Record<string, string>>;

/** Users, roles and instances of AWS, for which moto stands, and mounts that know them. */
export class AwsWorld {
  readonly moto: RunningMoto;
  readonly iam: IAMClient;
  readonly ec2: EC2Client;
  readonly sts: STSClient;
  readonly #engines: OpenEngine[] = [];

  private constructor(moto: RunningMoto) {
    const settings = {
      endpoint: moto.url,
      region: REGION,
      credentials: { accessKeyId: 'AKIAIOSFODNN7EXAMPLE', secretAccessKey: 'secret' },
    };
    this.moto = moto;
    this.iam = new IAMClient(settings);
    this.ec2 = new EC2Client(settings);
    this.sts = new STSClient(settings);
  }

  static async open(): Promise<AwsWorld> {
    return new AwsWorld(await runMoto());
  }

  async close(): Promise<void> {
    for (const engine of this.#engines) await engine.close();
    for (const client of [this.iam, this.ec2, this.sts]) client.destroy();
    await this.moto.program.remove();
  }

  /** A mount that asks this world. */
  async mount(config: Readonly<Record<string, unknown>> = {}): Promise<OpenEngine> {
    const engine = await openEngine(new AwsMethod(), { kind: 'auth', conflicts: true });
    this.#engines.push(engine);
    const { url } = this.moto;
    await engine.update('config/client', {
      access_key: 'AKIAIOSFODNN7EXAMPLE',
      secret_key: 'secret',
      endpoint: url,
      iam_endpoint: url,
      sts_endpoint: url,
      ...config,
    });
    return engine;
  }

  /** Makes a user, and gives what `coffer login` needs to log him in. */
  async user(name: string, path = '/'): Promise<Fields> {
    await this.iam.send(new CreateUserCommand({ UserName: name, Path: path }));
    const { AccessKey: key } = await this.iam.send(new CreateAccessKeyCommand({ UserName: name }));
    return { aws_access_key_id: key?.AccessKeyId ?? '', aws_secret_access_key: key?.SecretAccessKey ?? '' };
  }

  /** @param as somebody of another account, as `session` gives it */
  async role(name: string, path = '/', as?: Fields): Promise<void> {
    const credentials = as && {
      accessKeyId: as.aws_access_key_id ?? '',
      secretAccessKey: as.aws_secret_access_key ?? '',
      sessionToken: as.aws_security_token ?? '',
    };
    const iam = credentials ? new IAMClient({ endpoint: this.moto.url, region: REGION, credentials }) : this.iam;
    await iam.send(new CreateRoleCommand({ RoleName: name, Path: path, AssumeRolePolicyDocument: TRUST }));
    if (iam !== this.iam) iam.destroy();
  }

  /** The same for a session of a role, of any account. */
  async session(roleArn: string, sessionName: string): Promise<Fields> {
    const command = new AssumeRoleCommand({ RoleArn: roleArn, RoleSessionName: sessionName });
    const { Credentials: made } = await this.sts.send(command);
    return {
      aws_access_key_id: made?.AccessKeyId ?? '',
      aws_secret_access_key: made?.SecretAccessKey ?? '',
      aws_security_token: made?.SessionToken ?? '',
    };
  }

  /** Starts an instance. */
  async instance(options: Partial<RunInstancesCommandInput> = {}): Promise<string> {
    const command = new RunInstancesCommand({ ImageId: 'ami-12c6146b', MinCount: 1, MaxCount: 1, ...options });
    return (await this.ec2.send(command)).Instances?.[0]?.InstanceId ?? '';
  }
}

/** What `coffer login -method=aws` sends. */
export async function signedLogin(config: Fields): Promise<Readonly<Record<string, unknown>>> {
  let body: unknown;
  await awsLogin.login({
    path: 'aws',
    apiUrl: 'http://127.0.0.1:8200/v1/',
    config,
    env: {},
    mayAsk: false,
    signal: new AbortController().signal,
    askHidden: () => Promise.resolve(''),
    tell: () => undefined,
    send: (request) => {
      ({ body } = request);
      return Promise.resolve({ data: null });
    },
  });
  return body as Readonly<Record<string, unknown>>;
}

/** A region of AWS, as far as it signs identity documents. */
export class SigningRegion {
  readonly #keyPem: string;
  readonly certPem: string;

  constructor() {
    const made = openssl(['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=region', '-keyout', '-']);
    const [keyPem = '', certPem = ''] = made.toString().split(/(?=-----BEGIN CERTIFICATE)/);
    this.#keyPem = keyPem;
    this.certPem = certPem;
  }

  /** A document with its signature beside it, as instances show it. */
  document(instanceId: string, more: Fields = {}): Fields {
    const document = Buffer.from(
      JSON.stringify({
        instanceId,
        accountId: ACCOUNT,
        region: REGION,
        imageId: 'ami-12c6146b',
        pendingTime: '2026-01-01T00:00:00Z',
        ...more,
      }),
    );
    return {
      identity: document.toString('base64'),
      signature: sign('sha256', document, this.#keyPem).toString('base64'),
    };
  }
}

export const openssl = (args: readonly string[], input = ''): Buffer =>
  execFileSync('openssl', args, { input, stdio: ['pipe', 'pipe', 'ignore'] });
