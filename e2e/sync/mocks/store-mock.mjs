import { generateKeyPairSync, randomUUID, verify } from 'node:crypto';

/** An error response, thrown by a handler. */
export class Rejection extends Error {
  constructor(status, body, headers) {
    super(`status ${status}`);
    Object.assign(this, { status, body, headers });
  }
}

export const ok = (body, status = 200) => ({ status, body });

let keyPair;
export const rsaKeys = () => (keyPair ??= generateKeyPairSync('rsa', { modulusLength: 2048 }));

/** @returns the claims of an unexpired JWT that `rsaKeys` has signed */
export function verifiedClaims(jwt) {
  const [header, payload, signature = ''] = jwt.split('.');
  if (!verify('sha256', Buffer.from(`${header}.${payload}`), rsaKeys().publicKey, Buffer.from(signature, 'base64url')))
    return undefined;
  const claims = JSON.parse(Buffer.from(payload, 'base64url'));
  return claims.exp * 1000 > Date.now() ? claims : undefined;
}

/**
 * What the mocks share. Each adds:
 *
 * - `fields`: the body that creates a destination; `federatedFields`, or for GitHub `app` and `appFields`: the same
 *   with the other kind of credentials
 * - `env`: variables for the server or the CLI
 * - `plant(name, value, tags)`: writes as somebody else would. Without `tags`, the secret keeps those that it has
 * - `route(request)`, which returns `{ kind, name, action, apply }`, and `failure(status)`
 *
 * Of the `limits`, all have `lagMs`, for which reads miss a change; `readsMax` and `writesMax` in each `windowMs`; and
 * `now`, their clock.
 */
export class StoreMock {
  /** By name: `{ versions: [{ value, isDisabled }], tags, isDeleted }`, and what is particular to the store. */
  secrets = new Map();
  /** `{ kind, name, action, method, url, text, status, response }` of each request. */
  requests = [];
  /** The JWTs that were exchanged for credentials. Their signatures are not verified. */
  identityTokens = [];
  /** The short-lived credentials that are valid. */
  tokens = new Set();
  isExpired = false;
  #server;
  #interceptor;
  #throttled = 0;
  #windows = new Map();
  /** `{ name, secret, untilMs }` of the states that reads still show, oldest first. */
  #former = [];
  #cursors = new Map();

  constructor(server, limits) {
    const { address, port } = server.address();
    this.#server = server;
    this.limits = { lagMs: 0, now: Date.now, ...limits };
    this.url = `http://${address}:${port}`;
    this.network = { allowed_ipv4_addresses: [`${address}/32`], allowed_ports: [port] };
  }

  /** @returns undefined if there is none, or the secret is deleted */
  value(name) {
    const secret = this.secrets.get(name);
    return secret?.isDeleted ? undefined : secret?.versions.at(-1)?.value;
  }

  tags(name) {
    return this.secrets.get(name)?.tags;
  }

  /** Of the secrets that are not deleted, sorted. */
  names() {
    return [...this.secrets.keys()].filter((name) => !this.secrets.get(name).isDeleted).sort();
  }

  /** Disables the latest version, on Azure and Google. */
  disable(name) {
    this.beforeChange(name);
    this.secrets.get(name).versions.at(-1).isDisabled = true;
  }

  /**
   * Awaits `interceptor({ phase: 'before' | 'after', kind: 'read' | 'write' | 'delete' | 'auth', name, action })`
   * around each request. A status of 300 or more that it returns becomes the response. Without an argument: stops.
   */
  intercept(interceptor) {
    this.#interceptor = interceptor;
  }

  /** Rejects all credentials, until it is called with false. */
  expireCredentials(isExpired = true) {
    this.isExpired = isExpired;
    this.tokens.clear();
  }

  /** Rejects so many requests, except those for tokens, with a rate limit. 0 or false ends that. */
  throttle(count = Infinity) {
    this.#throttled = count === true ? Infinity : Number(count);
  }

  async close() {
    await new Promise((resolve) => this.#server.close(resolve).closeAllConnections());
  }

  async serve(request) {
    const { apply, ...event } = this.route(request);
    const entry = { ...event, method: request.method, url: request.url.href, text: request.text };
    this.requests.push(entry);
    let result = await this.#intercepted({ phase: 'before', ...event });
    if (!result) {
      result = this.#applied(event, apply);
      result = (await this.#intercepted({ phase: 'after', ...event })) ?? result;
    }
    Object.assign(entry, { status: result.status, response: result.body });
    return result;
  }

  /** Keeps the present state of a secret for the reads that lag. */
  beforeChange(name) {
    const { lagMs, now } = this.limits;
    if (lagMs > 0) this.#former.push({ name, secret: structuredClone(this.secrets.get(name)), untilMs: now() + lagMs });
  }

  /** Counts a request against a limit. @returns when its window ends, if the limit is exceeded */
  exceeds(limit, windowMs = this.limits.windowMs) {
    const nowMs = this.limits.now();
    if (!(nowMs < this.#windows.get(limit)?.endMs)) this.#windows.set(limit, { endMs: nowMs + windowMs, count: 0 });
    const window = this.#windows.get(limit);
    return ++window.count > this.limits[limit] ? window.endMs : undefined;
  }

  /** @returns the response to a request that exceeds a quota */
  overQuota({ kind, action }) {
    const limit = this.constructor.QUOTAS?.[action] ?? (kind === 'read' ? 'readsMax' : 'writesMax');
    return this.exceeds(limit) && this.failure(429);
  }

  newToken() {
    const token = randomUUID();
    this.tokens.add(token);
    return token;
  }

  checkBearer({ headers }) {
    if (!this.tokens.has(headers.authorization?.replace('Bearer ', ''))) throw this.failure(401);
  }

  /** One page of `all()`, which is called for the first page only. */
  page(all, token, size) {
    const cursor = token ? this.#cursors.get(token) : { list: all(), start: 0 };
    if (!cursor) throw this.failure(400);
    const end = cursor.start + Math.min(Number(size) || Infinity, this.limits.pageSize);
    const next = end < cursor.list.length ? `${randomUUID()}+/=` : undefined;
    if (next) this.#cursors.set(next, { ...cursor, start: end });
    return { items: cursor.list.slice(cursor.start, end), next };
  }

  live() {
    return [...this.secrets.values()].filter(({ isDeleted }) => !isDeleted);
  }

  async #intercepted(event) {
    const status = await this.#interceptor?.(event);
    return Number.isInteger(status) && status >= 300 && status < 600 ? this.failure(status) : undefined;
  }

  #lagging(read) {
    this.#former = this.#former.filter(({ untilMs }) => untilMs > this.limits.now());
    if (this.#former.length === 0) return read();
    const current = this.secrets;
    this.secrets = new Map(current);
    for (const { name, secret } of this.#former.toReversed())
      if (secret) this.secrets.set(name, secret);
      else this.secrets.delete(name);
    try {
      return read();
    } finally {
      this.secrets = current;
    }
  }

  #applied(event, apply) {
    const { kind, name, isConsistent } = event;
    const rejection = kind !== 'auth' && (this.#throttled-- > 0 ? this.failure(429) : this.overQuota(event));
    if (rejection) return rejection;
    if (['write', 'delete'].includes(kind)) this.beforeChange(name);
    try {
      return kind === 'read' && !isConsistent ? this.#lagging(apply) : apply();
    } catch (error) {
      if (error instanceof Rejection) return error;
      throw error;
    }
  }
}

export const kindOf = (method) => ({ GET: 'read', DELETE: 'delete' })[method] ?? 'write';
