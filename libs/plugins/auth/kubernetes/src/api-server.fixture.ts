import { generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SignJWT } from 'jose';

/** The one token that may review others, and may look at service accounts and namespaces. */
export const REVIEWER = 'reviewer-token';

interface Account {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Answers as a real API server does, as far as the method asks one, and refuses all other requests. */
export class ApiServer {
  readonly accounts = new Map<string, Account>();
  readonly namespaceLabels = new Map<string, Readonly<Record<string, string>>>();
  /** All requests, with the tokens that asked: `POST /apis/… reviewer-token`. */
  readonly asked: string[] = [];
  /** What the reviewer may read; a usual one may only review. */
  mayRead = true;
  clientsMayRead = false;
  /** Takes the place of all answers. */
  instead: ((response: ServerResponse) => void) | undefined;
  readonly #keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  readonly #server: Server;

  constructor() {
    this.#server = createServer((request, response) => void this.#serve(request, response));
  }

  get publicKey(): string {
    return pemOf(this.#keys.publicKey);
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  /** Makes a service account and a token of it, as a pod gets it. */
  async token(
    namespace: string,
    name: string,
    claims: Readonly<Record<string, unknown>> = {},
    annotations: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const uid = `uid-of-${namespace}-${name}`;
    this.accounts.set(`${namespace}/${name}`, { namespace, name, uid, annotations });
    const payload = {
      iss: 'https://kubernetes.default.svc',
      aud: ['https://kubernetes.default.svc'],
      'kubernetes.io': { namespace, serviceaccount: { name, uid } },
      ...claims,
    };
    return new SignJWT(payload).setProtectedHeader({ alg: 'ES256' }).sign(this.#keys.privateKey);
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = '';
    for await (const piece of request.setEncoding('utf8')) body += String(piece);
    const { method = '', url = '', headers } = request;
    const bearer = (headers.authorization ?? '').replace('Bearer ', '');
    this.asked.push(`${method} ${url} ${bearer}`);
    if (this.instead) {
      this.instead(response);
      return;
    }
    const [status, answer] = this.#answer(`${method} ${url}`, bearer, body);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
  }

  #answer(target: string, bearer: string, body: string): [number, object] {
    const ownsToken = this.#accountOf(bearer) !== undefined;
    if (bearer !== REVIEWER && !ownsToken) return [401, { kind: 'Status', status: 'Failure', code: 401 }];
    if (target === 'POST /apis/authentication.k8s.io/v1/tokenreviews') {
      const { spec } = JSON.parse(body) as { spec: { token: string; audiences?: string[] } };
      return [201, { kind: 'TokenReview', status: this.#review(spec.token, spec.audiences) }];
    }
    if (!(bearer === REVIEWER ? this.mayRead : this.clientsMayRead))
      return [403, { kind: 'Status', status: 'Failure', code: 403 }];
    const [, namespace = '', name] =
      /^GET \/api\/v1\/namespaces\/([^/]+)(?:\/serviceaccounts\/([^/]+))?$/.exec(target) ?? [];
    const account = this.accounts.get(`${namespace}/${name ?? ''}`);
    const labels = this.namespaceLabels.get(namespace);
    if (name === undefined && labels) return [200, { metadata: { name: namespace, labels } }];
    if (account) return [200, { metadata: account }];
    return [404, { kind: 'Status', status: 'Failure', reason: 'NotFound', code: 404 }];
  }

  #review(token: string, audiences: readonly string[] | undefined): object {
    const account = this.#accountOf(token);
    if (!account) return { authenticated: false, error: 'service account token has been invalidated' };
    const username = `system:serviceaccount:${account.namespace}:${account.name}`;
    return { authenticated: true, audiences, user: { username, uid: account.uid } };
  }

  /** The account of a token, if it is still there. */
  #accountOf(token: string): Account | undefined {
    const claims = token.split('.')[1];
    if (claims === undefined) return undefined;
    const { 'kubernetes.io': named } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as {
      'kubernetes.io': { namespace: string; serviceaccount: { name: string; uid: string } };
    };
    const account = this.accounts.get(`${named.namespace}/${named.serviceaccount.name}`);
    return account?.uid === named.serviceaccount.uid ? account : undefined;
  }
}

const pemOf = (key: KeyObject): string => key.export({ type: 'spki', format: 'pem' }).toString();
