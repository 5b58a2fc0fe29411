import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

const DRY_RUN = '?dryRun=All';

interface Metadata {
  readonly name: string;
  readonly uid: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly { readonly uid: string }[];
}

interface Stored {
  readonly metadata: Metadata;
}

const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Of the one service account that may do all. */
export const STEWARD = `${part({ alg: 'RS256' })}.${part({ sub: 'system:serviceaccount:coffer:steward' })}.c2ln`;

/** Keeps objects and makes tokens as a real API server does, and refuses in its words. */
export class FakeCluster {
  /** By their paths. */
  readonly objects = new Map<string, Stored>();
  /** What tokens were asked for. */
  readonly tokenSpecs: { readonly audiences: readonly string[]; readonly expirationSeconds: number }[] = [];
  /** The longest that it lets tokens live. */
  tokenSecondsMax = 1_000_000;
  /** Fails requests whose method and path begin with one of them. The method of a dry run is `TRY`. */
  broken: readonly string[] = [];
  #made = 0;
  readonly #server: Server;

  constructor() {
    this.#server = createServer((request, response) => void this.#serve(request, response));
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  /** Puts an object there, as somebody else would. */
  put(path: string, labels: Readonly<Record<string, string>> = {}): void {
    const name = path.slice(path.lastIndexOf('/') + 1);
    this.objects.set(path, { metadata: { name, uid: `uid-${String(++this.#made)}`, labels } });
  }

  /** Names of kinds and of objects: `roles/v-token-…`. */
  get kinds(): readonly string[] {
    return [...this.objects.keys()].map((path) => path.split('/').at(-2) ?? '');
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let text = '';
    for await (const piece of request.setEncoding('utf8')) text += String(piece);
    const { method = '', url = '', headers } = request;
    const [status, answer] =
      headers.authorization === `Bearer ${STEWARD}`
        ? this.#answer(method, url, text === '' ? {} : JSON.parse(text))
        : failure(401, 'Unauthorized');
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
  }

  #answer(method: string, url: string, body: unknown): [number, object] {
    const isTried = url.endsWith(DRY_RUN);
    const asked = `${isTried ? 'TRY' : method} ${url}`;
    if (this.broken.some((start) => asked.startsWith(start))) return failure(500, 'etcd is away');
    if (isTried) return this.#create(url.slice(0, -DRY_RUN.length), body as Stored, false);
    if (method === 'POST' && url.endsWith('/token')) return this.#token(url.slice(0, -'/token'.length), body);
    if (method === 'POST') return this.#create(url, body as Stored, true);
    if (url === '/version') return [200, { gitVersion: 'v1.36.3' }];
    const found = this.objects.get(url);
    if (!found) return notFound(url);
    if (method === 'GET') return [200, { kind: 'Namespace', ...found }];
    const { preconditions } = body as { readonly preconditions?: { readonly uid: string } };
    if (preconditions && preconditions.uid !== found.metadata.uid) return failure(409, 'the UID in the precondition');
    this.objects.delete(url);
    return [200, { kind: 'Status', status: 'Success' }];
  }

  #create(folder: string, sent: Stored, isKept: boolean): [number, object] {
    const { name } = sent.metadata;
    const path = `${folder}/${name}`;
    if (this.objects.has(path)) return failure(409, `${folder.split('/').at(-1) ?? ''} "${name}" already exists`);
    const made = { ...sent, metadata: { ...sent.metadata, uid: `uid-${String(++this.#made)}` } };
    if (isKept) this.objects.set(path, made);
    return [201, made];
  }

  #token(account: string, body: unknown): [number, object] {
    if (!this.objects.has(account)) return notFound(account);
    const { spec } = body as { readonly spec: FakeCluster['tokenSpecs'][number] };
    this.tokenSpecs.push(spec);
    const exp = 1000 + Math.min(spec.expirationSeconds, this.tokenSecondsMax);
    const token = `${part({ alg: 'RS256' })}.${part({ iat: 1000, exp, aud: spec.audiences, sub: account })}.c2ln`;
    return [201, { kind: 'TokenRequest', spec, status: { token } }];
  }
}

const failure = (code: number, message: string): [number, object] => [
  code,
  { kind: 'Status', status: 'Failure', message, code },
];

const notFound = (path: string): [number, object] => {
  const [kind = '', name = ''] = path.split('/').slice(-2);
  return failure(404, `${kind} "${name}" not found`);
};
