import { Secret } from '@coffer/kernel';
import type { Responder } from '@coffer/gateway';
import type { BodyForm, Located } from '@coffer/core-api';
import type { LargeBodySender, Rendered } from '@coffer/core-pipeline';
import type { NamespaceRef, Request, RequestError } from '@coffer/sdk';
import type { BrowserSession, SessionCookies } from './session-cookies.ts';
import { END_HEADER, EXTEND, HALF_HEADER, SESSION_HEADER, placeOf } from './own-page.ts';
import type { SessionEnd } from './own-page.ts';
import type { SessionTracker } from './session-tracker.ts';

type Tracker = Pick<SessionTracker, 'isUnsealed' | 'tokenFault' | 'hasEnded' | 'extend' | 'end'>;

/** The purposes of requests that rely on a session. */
const IN_SESSION: ReadonlySet<unknown> = new Set(['active', 'idle', EXTEND]);

/** Without a session, or for a disabled entity, this path is not denied: it lists fewer mounts, or none. */
const MOUNTS = 'sys/internal/ui/mounts';

/** The members of an answer where a token may stand. */
interface Told {
  readonly auth?: { client_token?: string; accessor?: string } | null;
  readonly data?: { id?: unknown } | null;
}

/** Whether the answer may name the token that asks: all but those that make new ones. */
const tellsOfCaller = ({ path }: Request): boolean =>
  path.startsWith('auth/token/') && !path.startsWith('auth/token/create');

const withoutWrapping = (request: Request): Request => ({ ...request, wrapTtlSeconds: undefined });

/** Whether a response can be due to the end of the session. Other responses are spared the check. */
const maySignalEnd = ({ path }: Request, { status }: Rendered): boolean =>
  status === 403 || (status === 200 && path === MOUNTS);

const withEnd = (rendered: Rendered, end: SessionEnd): Rendered => ({
  ...rendered,
  headers: { ...rendered.headers, [END_HEADER]: end },
});

/** The answer to a login that was only tried out. */
function withoutToken(rendered: Rendered, told: Told): Rendered {
  if (!told.auth) return rendered;
  told.auth.client_token = told.auth.accessor = '';
  return { ...rendered, body: `${JSON.stringify(told)}\n` };
}

/** Answers the interface as the pipeline does, and keeps the session's token from the page. */
export class SessionAnswers implements Responder {
  readonly #pipeline: Responder;
  readonly #cookies: SessionCookies;
  readonly #tracker: Tracker;

  constructor(pipeline: Responder, cookies: SessionCookies, tracker: Tracker) {
    this.#pipeline = pipeline;
    this.#cookies = cookies;
    this.#tracker = tracker;
  }

  async handle(request: Request): Promise<Rendered> {
    const { token, headers } = request;
    const purpose = headers[SESSION_HEADER];
    if (!token && IN_SESSION.has(purpose)) return this.#withoutSession(request);
    if (token && purpose !== 'begin') {
      if (await this.#tracker.hasEnded(token)) return this.#withoutSession(request);
      if (purpose === 'end') return this.#answered(request, await this.#tracker.end(withoutWrapping(request), token));
      // Not awaited: the page must get the node's status while there is no active node.
      if (purpose === EXTEND) void this.#tracker.extend(request, token);
    }
    const isTrial = purpose === 'try';
    // Wrapped, the answer would bring the page its own token, or that of a login that is only tried out.
    const asked = isTrial || tellsOfCaller(request) ? { ...withoutWrapping(request), isTrial } : request;
    const rendered = await this.#answered(request, await this.#pipeline.handle(asked));
    if (!IN_SESSION.has(purpose) || !maySignalEnd(request, rendered)) return rendered;
    const fault = await this.#tracker.tokenFault(request);
    // A replica may not know a new token yet, which the node that served the request has accepted.
    if (fault === 'revoked' && rendered.headers['x-coffer-codes'] !== 'invalid-token') return rendered;
    return fault ? withEnd(rendered, fault) : rendered;
  }

  /** Serves the request of an ended session as an anonymous one. */
  async #withoutSession(request: Request): Promise<Rendered> {
    // This is read first, because the node may be unsealed while the request waits.
    const { isUnsealed } = this.#tracker;
    const rendered = await this.#pipeline.handle({ ...request, token: undefined });
    return isUnsealed && maySignalEnd(request, rendered) ? withEnd(rendered, 'expired') : rendered;
  }

  async #answered(request: Request, rendered: Rendered): Promise<Rendered> {
    const { body, status, headers } = rendered;
    if (status !== 200 || (typeof body !== 'string' && !(body instanceof Uint8Array))) return rendered;
    if (headers['content-type'] !== 'application/json') return rendered;
    const text = typeof body === 'string' ? body : Buffer.from(body).toString();
    if (request.headers[SESSION_HEADER] === 'try') return withoutToken(rendered, JSON.parse(text) as Told);
    const begins = request.headers[SESSION_HEADER] === 'begin';
    const own = request.token?.reveal();
    if (!begins && (own === undefined || !text.includes(JSON.stringify(own)))) return rendered;
    const told = JSON.parse(text) as Told;
    const made = begins ? told.auth?.client_token : undefined;
    const token = made || own;
    // A login that waits for a second factor has none yet.
    if (!token) return rendered;
    // Only a login: `renew` returns a token that others may hold.
    const isOwn = begins && own === undefined;
    if (isOwn) await this.#tracker.extend(request, new Secret(token));
    if (told.auth?.client_token === token) told.auth.client_token = '';
    if (told.data?.id === token) told.data.id = '';
    return {
      status,
      headers: begins ? { ...headers, ...this.#begin({ token, isOwn }, request) } : headers,
      body: `${JSON.stringify(told)}\n`,
    };
  }

  /** @returns the headers by which a browser gets its session */
  #begin(session: Pick<BrowserSession, 'token' | 'isOwn'>, request: Request): Readonly<Record<string, string>> {
    const half = this.#cookies.newHalf();
    const cookie = this.#cookies.seal(session, placeOf(request.headers), half);
    return cookie === undefined ? {} : { 'set-cookie': cookie, [HALF_HEADER]: half };
  }

  auditRejected(request: Request, error: RequestError): Promise<void> {
    return this.#pipeline.auditRejected(request, error);
  }

  bodyForm(namespace: NamespaceRef, path: string): BodyForm {
    return this.#pipeline.bodyForm(namespace, path);
  }

  wellKnown(path: string): Promise<string | undefined> {
    return this.#pipeline.wellKnown(path);
  }

  get wantsClientCertificates(): boolean {
    return this.#pipeline.wantsClientCertificates;
  }

  get sealed(): boolean {
    return this.#pipeline.sealed;
  }

  isKnown(token: Secret<string>, remoteAddress: string): Promise<boolean> {
    return this.#pipeline.isKnown(token, remoteAddress);
  }

  saltedIdAtOnce(token: Secret<string>): string | undefined {
    return this.#pipeline.saltedIdAtOnce(token);
  }

  preauthorize(sender: LargeBodySender): Promise<void> {
    return this.#pipeline.preauthorize(sender);
  }

  openBodyBytesMax(target: Located): Promise<number | undefined> {
    return this.#pipeline.openBodyBytesMax(target);
  }
}
