import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { ApiClient } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { TemplateSettings } from '../config/agent-config.ts';
import { pause } from '../pause.ts';
import { keepLease } from '../secrets/keep-lease.ts';
import type { AgentWorld } from '../world.ts';
import { pathOf } from './forward.ts';
import type { Forwarded } from './forward.ts';
import { parsedAnswer } from './parsed-answer.ts';

export interface CachedAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** An entry as it is written to a file. */
export interface KeptAnswer {
  readonly key: string;
  readonly token: string;
  readonly path: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** When the answer came, in wall-clock milliseconds. */
  readonly atMs: number;
}

interface Entry {
  readonly answer: CachedAnswer;
  readonly atMs: number;
  /** The token that asked, and what came of it. */
  readonly token: string;
  readonly child: string | undefined;
  readonly childAccessor: string | undefined;
  readonly leaseId: string | undefined;
  readonly path: string;
  readonly stop: AbortController;
}

/** What is forgotten, as `agent/v1/cache-clear` names it. */
export type Eviction = 'all' | 'lease' | 'request_path' | 'token' | 'token_accessor';

/** The most answers that are kept; each holds a lease that is renewed. */
const ENTRIES_MAX = 10_000;
/** A renewal has to take place, and what is wrapped is given out once. A namespace may stand before the path. */
const NEVER_KEPT = /(^|\/)(auth\/token\/renew[a-z-]*|sys\/(leases\/)?renew|sys\/wrapping\/unwrap)(\/|$)/;

/** Keeps answers with leases or tokens, and renews them: applications that ask again get the same credentials. */
export class LeaseCache {
  readonly #settings: TemplateSettings;
  readonly #world: AgentWorld;
  readonly #entries = new Map<string, Entry>();
  readonly #underWay = new Map<string, Promise<void>>();
  readonly #onChange: () => void;

  /** @param onChange is told of each entry that comes or goes */
  constructor(settings: TemplateSettings, world: AgentWorld, onChange: () => void) {
    this.#settings = settings;
    this.#world = world;
    this.#onChange = onChange;
  }

  all(): readonly KeptAnswer[] {
    return [...this.#entries].map(([key, { answer, token, path, atMs }]) => ({
      key,
      token,
      path,
      status: answer.status,
      headers: answer.headers,
      body: answer.body.toString('base64'),
      atMs,
    }));
  }

  /** Goes on with entries of an earlier agent; what is left of their leases is renewed. */
  restore(answers: readonly KeptAnswer[]): void {
    for (const { key, token, path, status, headers, body, atMs } of answers) {
      const answer = { status, headers, body: Buffer.from(body, 'base64') };
      const response = parsedAnswer(answer.body);
      const gone = Math.ceil((this.#world.clock.nowMs() - atMs) / 1000);
      if (response) this.#add(key, { answer, token, path, atMs }, shortened(response, gone));
    }
  }

  /** Ends all renewals. */
  stop(): void {
    for (const { stop } of this.#entries.values()) stop.abort();
  }

  /**
   * Runs `ask` once an equal request that is under way has ended: each would get a lease of its own. Those that waited
   * run side by side, since most answers are not kept.
   */
  async afterEqual<T>(request: Forwarded, token: string, ask: () => Promise<T>): Promise<T> {
    const key = keyOf(request, token);
    const first = this.#underWay.get(key);
    if (first) return first.then(ask);
    const ended = Promise.withResolvers<void>();
    this.#underWay.set(key, ended.promise);
    try {
      return await ask();
    } finally {
      this.#underWay.delete(key);
      ended.resolve();
    }
  }

  /** The age is in whole seconds. */
  find(request: Forwarded, token: string): { readonly answer: CachedAnswer; readonly ageSeconds: number } | undefined {
    const entry = this.#entries.get(keyOf(request, token));
    if (!entry) return undefined;
    return {
      answer: entry.answer,
      ageSeconds: Math.max(Math.floor((this.#world.clock.nowMs() - entry.atMs) / 1000), 0),
    };
  }

  /**
   * Keeps an answer that has a lease or a token.
   *
   * @param ownToken that of the agent: answers to tokens that it does not keep alive are not kept
   */
  keep(request: Forwarded, token: string, ownToken: string, answer: CachedAnswer): void {
    const response = answer.status < 300 ? parsedAnswer(answer.body) : undefined;
    if (!response || response.wrap_info || NEVER_KEPT.test(pathOf(request.url))) return;
    if (!(token === ownToken || token === '' || this.#isManaged(token)) || this.#entries.size >= ENTRIES_MAX) return;
    this.#add(
      keyOf(request, token),
      { answer, token, path: pathOf(request.url), atMs: this.#world.clock.nowMs() },
      response,
    );
  }

  /** Nothing is kept that has neither a token nor a lease. */
  #add(key: string, of: Pick<Entry, 'answer' | 'token' | 'path' | 'atMs'>, response: ApiResponse): void {
    const child = response.auth?.client_token;
    const hasLease = Boolean(response.lease_id) && (response.lease_duration ?? 0) > 0;
    if (!hasLease && !child) return;
    this.#entries.get(key)?.stop.abort();
    const entry: Entry = {
      ...of,
      child,
      childAccessor: response.auth?.accessor,
      leaseId: response.lease_id || undefined,
      stop: new AbortController(),
    };
    this.#entries.set(key, entry);
    this.#onChange();
    void this.#renew(key, entry, response);
  }

  /** Forgets answers, and with a token all that was asked with it. */
  evict(kind: Eviction, value: string): void {
    for (const [key, entry] of [...this.#entries]) {
      const isMeant =
        kind === 'all' ||
        (kind === 'lease' && entry.leaseId?.startsWith(value)) ||
        (kind === 'request_path' && entry.path === pathOf(value)) ||
        (kind === 'token' && (entry.token === value || entry.child === value)) ||
        (kind === 'token_accessor' && entry.childAccessor === value);
      if (!isMeant || !this.#entries.delete(key)) continue;
      entry.stop.abort();
      this.#onChange();
      if (entry.child !== undefined && kind !== 'all') this.evict('token', entry.child);
    }
  }

  #isManaged(token: string): boolean {
    return [...this.#entries.values()].some(({ child }) => child === token);
  }

  async #renew(key: string, entry: Entry, response: ApiResponse): Promise<void> {
    const { signal } = entry.stop;
    const client = new ApiClient({ ...this.#world.settings, token: entry.token });
    await keepLease(response, this.#settings, this.#world, {
      client: () => client,
      pause: (delayMs) => pause(this.#world.clock, delayMs, signal),
    });
    if (signal.aborted || this.#entries.get(key) !== entry) return;
    this.#entries.delete(key);
    this.#onChange();
  }
}

/** The answer with what is left of its lease; at least a second, after which it is given up. */
function shortened(response: ApiResponse, bySeconds: number): ApiResponse {
  const left = (seconds = 0): number => Math.max(seconds - bySeconds, seconds === 0 ? 0 : 1);
  const { auth } = response;
  return {
    ...response,
    lease_duration: left(response.lease_duration),
    ...(auth ? { auth: { ...auth, lease_duration: left(auth.lease_duration) } } : {}),
  };
}

/** Headers that change the answer, or by which a login shows who asks. */
const TELLING = [
  'accept',
  'authorization',
  'x-vault-mfa',
  'x-vault-namespace',
  'x-vault-policy-override',
  'x-vault-wrap-ttl',
];

/** All of a request that an answer depends on; nothing secret can be read from it. */
function keyOf({ method, url, headers, body }: Forwarded, token: string): string {
  const told = TELLING.map((name) => String(headers[name] ?? ''));
  const parts = [method === 'POST' ? 'PUT' : method, url, token, ...told];
  return createHash('sha256').update(JSON.stringify(parts)).update(body).digest('base64');
}
