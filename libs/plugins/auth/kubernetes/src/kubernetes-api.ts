import { RequestError } from '@coffer/sdk';
import { readJson } from '@coffer/http-client';
import type { HttpAnswer } from '@coffer/http-client';
import { apiPath } from '@coffer/kubernetes-api';
import type { ApiServer } from '@coffer/kubernetes-api';
import type { ServiceAccount } from './service-account.ts';

/** What a review of a token came to. */
export type Review =
  | { readonly authenticated: true; readonly account: Omit<ServiceAccount, 'secretName'> }
  | { readonly authenticated: false; readonly reason: string; readonly reviewerRefused: boolean };

type Json = Readonly<Record<string, unknown>>;

const record = (value: unknown): Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Json) : {};

/** The API server of the cluster, asked with one token. All throw RequestError `outside-failed`. */
export class KubernetesApi {
  readonly #server: ApiServer;
  /** Undefined: each token is its own reviewer. */
  readonly #reviewer: string | undefined;

  constructor(server: ApiServer, reviewer: string | undefined) {
    this.#server = server;
    this.#reviewer = reviewer;
  }

  /** Whether the server may be asked for more than the client's own token allows. */
  get hasReviewer(): boolean {
    return this.#reviewer !== undefined;
  }

  /**
   * The account of a token. A server that is too old to know audiences names it for tokens of others, too: so one of
   * `audiences` must come back.
   */
  async review(token: string, audiences: readonly string[], signal: AbortSignal): Promise<Review> {
    const spec = { token, ...(audiences.length > 0 ? { audiences } : {}) };
    const body = { kind: 'TokenReview', apiVersion: 'authentication.k8s.io/v1', spec };
    const answer = await this.#send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', token, signal, body);
    const refuse = (reason: string, reviewerRefused = false): Review => ({
      authenticated: false,
      reason,
      reviewerRefused,
    });
    if (answer.status === 401 || answer.status === 403)
      return refuse(
        `the API server responded with status ${String(answer.status)} to the token reviewer`,
        this.hasReviewer,
      );
    const { status } = readJson(answer, 'the TokenReview');
    if (typeof status !== 'object' || status === null)
      throw new RequestError('outside-failed', 'the TokenReview: the API server returned an invalid response');
    const { authenticated, error, user, audiences: known } = record(status);
    if (typeof error === 'string' && error !== '') return refuse(error);
    if (authenticated !== true) return refuse('the token is not valid');
    if (audiences.length > 0 && !(Array.isArray(known) && audiences.some((audience) => known.includes(audience))))
      return refuse('the token is for another audience');
    const { username, uid } = record(user);
    const [system, kind, namespace, name, ...more] = typeof username === 'string' ? username.split(':') : [];
    if (system !== 'system' || kind !== 'serviceaccount' || !namespace || !name || more.length > 0)
      return refuse('the token is not a service account token');
    return { authenticated: true, account: { namespace, name, uid: typeof uid === 'string' ? uid : '' } };
  }

  /** @param token is used if there is no reviewer @returns undefined if the namespace is missing or forbidden */
  async namespaceLabels(namespace: string, token: string | undefined, signal: AbortSignal): Promise<Json | undefined> {
    const found = await this.#read(apiPath`/api/v1/namespaces/${namespace}`, this.#reviewer ?? token, signal);
    return typeof found === 'object' ? record(record(found.metadata).labels) : undefined;
  }

  /**
   * A service account as it is now.
   *
   * @param token asks where there is no reviewer
   * @returns `forbidden` where whoever asks may not look
   */
  async serviceAccount(
    { namespace, name }: Pick<ServiceAccount, 'namespace' | 'name'>,
    token: string | undefined,
    signal: AbortSignal,
  ): Promise<{ readonly uid: unknown; readonly annotations: Json } | 'gone' | 'forbidden'> {
    const path = apiPath`/api/v1/namespaces/${namespace}/serviceaccounts/${name}`;
    const found = await this.#read(path, this.#reviewer ?? token, signal);
    if (typeof found === 'string') return found;
    const { uid, annotations } = record(found.metadata);
    return { uid, annotations: record(annotations) };
  }

  async #read(path: string, token: string | undefined, signal: AbortSignal): Promise<Json | 'gone' | 'forbidden'> {
    if (token === undefined) return 'forbidden';
    const answer = await this.#send('GET', path, token, signal);
    if (answer.status === 404) return 'gone';
    return answer.status === 401 || answer.status === 403 ? 'forbidden' : readJson(answer, path);
  }

  #send(method: 'GET' | 'POST', path: string, token: string, signal: AbortSignal, body?: object): Promise<HttpAnswer> {
    // A TokenReview creates nothing.
    return this.#server.send({
      method,
      path,
      token: this.#reviewer ?? token,
      signal,
      idempotent: true,
      ...(body && { body }),
    });
  }
}
