import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { NO_IDLE_TIMEOUT } from '../no-idle-timeout.ts';

/** A request to a service, and who signed it for which region. */
export interface AwsCall {
  readonly action: string;
  readonly accessKey: string | undefined;
  readonly region: string | undefined;
  readonly form: URLSearchParams;
}

const METADATA: Readonly<Record<string, string>> = {
  '/latest/api/token': 'token',
  '/latest/meta-data/placement/region': 'ap-south-1',
  '/latest/meta-data/iam/security-credentials/': 'node',
  '/latest/meta-data/iam/security-credentials/node': JSON.stringify({
    AccessKeyId: 'INSTANCE',
    SecretAccessKey: 'secret',
    Token: 'token',
    Expiration: '2100-01-01T00:00:00Z',
  }),
};
const SESSION = `<Credentials><AccessKeyId>ASSUMED</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
<SessionToken>token</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>`;

/**
 * STS, a KMS that does not encrypt, and the metadata service of an instance in `ap-south-1`, on one port. It records
 * the credentials and the region that a client chose, which moto does not show.
 */
export class AwsEndpoints {
  readonly calls: AwsCall[] = [];
  /** KMS rejects a decryption in any other region, if this is set. */
  keyRegion: string | undefined;
  readonly #server: Server = createServer(NO_IDLE_TIMEOUT, (request, response) => {
    void text(request).then((body) => {
      const [status, answer] = this.#respond(request, body);
      response.writeHead(status).end(answer);
    });
  });

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  /** Variables that send AWS's libraries here, and keep them from the files and credentials of this machine. */
  get environment(): Readonly<Record<string, string>> {
    return {
      ...{ AWS_REGION: '', AWS_DEFAULT_REGION: '', AWS_PROFILE: '', AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' },
      ...{ AWS_CONFIG_FILE: '/nowhere', AWS_SHARED_CREDENTIALS_FILE: '/nowhere', AWS_EC2_METADATA_DISABLED: '' },
      ...{ AWS_EC2_METADATA_SERVICE_ENDPOINT: this.url, AWS_ENDPOINT_URL_STS: this.url },
    };
  }

  async open(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #respond({ url = '', headers }: IncomingMessage, body: string): readonly [number, string] {
    if (url.startsWith('/latest/')) return url in METADATA ? [200, METADATA[url] ?? ''] : [404, ''];
    const form = new URLSearchParams(body);
    const action = form.get('Action') ?? String(headers['x-amz-target']).replace('TrentService.', '');
    const [, accessKey, region] = /Credential=(\w+)\/\d+\/([\w-]+)/.exec(headers.authorization ?? '') ?? [];
    this.calls.push({ action, accessKey, region, form });
    if (form.has('Action'))
      return [200, `<${action}Response><${action}Result>${SESSION}</${action}Result></${action}Response>`];
    if (action === 'Decrypt' && region !== (this.keyRegion ?? region))
      return [400, '{"__type":"AccessDeniedException","message":"the key does not exist in this region"}'];
    const { Plaintext, CiphertextBlob } = JSON.parse(body) as Readonly<Record<string, string>>;
    return [200, JSON.stringify({ KeyId: 'key', CiphertextBlob: Plaintext, Plaintext: CiphertextBlob })];
  }
}
