import type { LoggedToken } from '@coffer/feature-log-search';
import type { StoredToken } from './stored-tokens.ts';

/** The leaked token, or one that descends from it. */
export interface FamilyToken extends Omit<LoggedToken, 'keys'> {
  /** Names it within one report, such as `token-2`. */
  readonly label: string;
  /** The token that created or unwrapped it, or the credential that it logged in with. */
  parent?: FamilyToken | undefined;
  /** As the token store first showed it. */
  stored?: StoredToken;
}

/** Keys that the audit logs have not been searched for. */
export interface Unsearched {
  readonly keys: readonly string[];
  /** The earliest issue time of their tokens; 0 if one is unknown. */
  readonly issuedMs: number;
}

const HMAC = /^hmac-sha256:[0-9a-f]{64}$/;

/** Above the default `max_request_duration`. */
const REQUEST_MS_MAX = 100_000;

/** When a token may have been issued. Without the exact time, its own requests log the second. */
export function issuePeriodOf({
  exactIssuedMs,
  issuedMs,
  loggedMs,
}: FamilyToken): readonly [fromMs: number, toMs: number] | undefined {
  if (exactIssuedMs !== undefined) return [exactIssuedMs, exactIssuedMs];
  if (issuedMs !== undefined) return [issuedMs, Math.min(issuedMs + 999, loggedMs ?? Infinity)];
  return loggedMs === undefined ? undefined : [loggedMs - REQUEST_MS_MAX, loggedMs];
}

/**
 * The tokens of an incident. The audit log knows those that have ended; the token store knows those that were created
 * before the log begins. The HMAC of the accessor joins the two.
 */
export class TokenFamily {
  readonly tokens: FamilyToken[] = [];
  readonly #formsOf: (text: string) => readonly string[];
  /** By the HMAC of each key. */
  readonly #byHmac = new Map<string, FamilyToken>();
  readonly #bySaltedId = new Map<string, FamilyToken>();
  /** The token that obtained each login secret, by its HMAC. */
  readonly #secretHolders = new Map<string, FamilyToken>();
  /** Every key as the log may have it. */
  readonly #keys = new Set<string>();
  readonly #unsearched = new Map<string, FamilyToken>();
  #storedByHmac = new Map<string, StoredToken>();
  #storedByCredential = new Map<string, readonly StoredToken[]>();

  /** @param formsOf what a plaintext may look like in the log, its HMAC first */
  constructor(formsOf: (text: string) => readonly string[]) {
    this.#formsOf = formsOf;
  }

  /** All keys, searched or not. */
  get keys(): readonly string[] {
    return [...this.#keys];
  }

  /** How many tokens and login secrets it has. */
  get size(): number {
    return this.tokens.length + this.#secretHolders.size;
  }

  /** Adds a token, or what is new about a known one. */
  add({ keys, ...facts }: LoggedToken, parent?: FamilyToken): FamilyToken {
    const hmacs = keys.map((key) => this.hmacOf(key));
    const known = hmacs.map((hmac) => this.#byHmac.get(hmac)).find(Boolean);
    const token = known ?? { label: `token-${String(this.tokens.length + 1)}` };
    if (!known) this.tokens.push(token);
    if (parent !== token) token.parent ??= parent;
    const stored = hmacs.map((hmac) => this.#storedByHmac.get(hmac)).find(Boolean);
    if (stored) this.#join(token, stored);
    for (const [name, fact] of Object.entries(facts))
      if (token[name as keyof FamilyToken] === undefined) Object.assign(token, { [name]: fact });
    for (const hmac of hmacs) this.#byHmac.set(hmac, token);
    for (const key of keys) this.#addKey(key, token);
    return token;
  }

  /** @param keys besides its accessor */
  addStored(stored: StoredToken, keys: readonly string[] = []): FamilyToken {
    const { saltedId, accessor } = stored;
    const token = this.#bySaltedId.get(saltedId) ?? this.add({ keys: accessor ? [...keys, accessor] : keys });
    return this.#join(token, stored);
  }

  /** Call it after the search. A batch token has no accessor: entity, TTL and issue time join it with a logged one. */
  addStoredBatch(all: readonly StoredToken[]): void {
    const logged = Map.groupBy(
      this.tokens
        .filter(({ type, stored, hasParent, isLogin }) => type === 'batch' && !stored && !hasParent && !isLogin)
        .sort((one, other) => (other.loggedMs ?? 0) - (one.loggedMs ?? 0)),
      ({ entityId = '', ttlSeconds }) => [entityId, ttlSeconds].join(),
    );
    for (const stored of all.toSorted((one, other) => one.createdMs - other.createdMs)) {
      if (this.#bySaltedId.has(stored.saltedId)) continue;
      const alike = logged.get([stored.entityId, stored.ttlSeconds].join()) ?? [];
      const at = alike.findLastIndex((token) => {
        const [fromMs, toMs] = issuePeriodOf(token) ?? [Infinity, 0];
        return fromMs <= stored.createdMs && stored.createdMs <= toMs;
      });
      const [match] = at === -1 ? [] : alike.splice(at, 1);
      this.#join(match ?? this.add({ keys: [] }), stored);
    }
  }

  /** Logins with this secret belong to the family. */
  addSecret(key: string, holder: FamilyToken): void {
    this.#secretHolders.set(this.hmacOf(key), holder);
    this.#addKey(key, holder);
  }

  /** So do logins with this client certificate. The log shows its serial number in clear. */
  addCertificate(serialNumber: string, holder: FamilyToken): void {
    this.#secretHolders.set(this.hmacOf(serialNumber), holder);
    this.#addKey(serialNumber, holder, [serialNumber]);
  }

  holderOf(secrets: readonly string[] = []): FamilyToken | undefined {
    return secrets.map((key) => this.#secretHolders.get(this.hmacOf(key))).find(Boolean);
  }

  /** Adds the valid service tokens that logged in with a credential. */
  addLogins(credentialId: string, holder: FamilyToken): void {
    for (const { accessor } of this.#storedByCredential.get(this.hmacOf(credentialId)) ?? [])
      this.add({ keys: [accessor] }, holder);
  }

  find(logged: LoggedToken | undefined): FamilyToken | undefined {
    return logged?.keys.map((key) => this.#byHmac.get(this.hmacOf(key))).find(Boolean);
  }

  /** Whether a text is a token, accessor or login secret of the family, or the accessor of any valid token. */
  isKnownKey(text: string): boolean {
    const hmac = this.hmacOf(text);
    return this.#byHmac.has(hmac) || this.#storedByHmac.has(hmac) || this.#secretHolders.has(hmac);
  }

  /** Takes in the token store as it is now. @param entityIds all their tokens belong to the family */
  async load(all: AsyncIterable<StoredToken>, entityIds: readonly string[]): Promise<void> {
    const byHmac = new Map<string, StoredToken>();
    const byCredential = new Map<string, StoredToken[]>();
    for await (const stored of all) {
      if (stored.accessor === '') continue;
      const hmac = this.hmacOf(stored.accessor);
      byHmac.set(hmac, stored);
      if (this.#byHmac.has(hmac) || entityIds.includes(stored.entityId)) this.addStored(stored);
      if (stored.credentialId === undefined) continue;
      const credential = this.hmacOf(stored.credentialId);
      const logins = byCredential.get(credential) ?? [];
      logins.push(stored);
      byCredential.set(credential, logins);
    }
    this.#storedByHmac = byHmac;
    this.#storedByCredential = byCredential;
  }

  /** Hands out up to `limit` keys, each once. */
  takeUnsearched(limit: number): Unsearched {
    const taken = this.#unsearched.entries().take(limit).toArray();
    for (const [key] of taken) this.#unsearched.delete(key);
    const issuedMs = taken.reduce(
      (earliest, [, token]) => Math.min(earliest, token.issuedMs ?? token.loggedMs ?? 0),
      Infinity,
    );
    return { keys: taken.map(([key]) => key), issuedMs };
  }

  /** Of a plaintext, or of a key as the log has it. */
  hmacOf(key: string): string {
    return HMAC.test(key) ? key : (this.#formsOf(key)[0] ?? key);
  }

  #join(token: FamilyToken, stored: StoredToken): FamilyToken {
    const { type, displayName, entityId, createdMs: issuedMs, saltedId, creator } = stored;
    if (!token.stored) Object.assign(token, { stored, type, displayName, entityId, issuedMs });
    if (stored.clientName) Object.assign(token, { clientName: stored.clientName });
    token.parent ??= this.#bySaltedId.get(creator);
    this.#bySaltedId.set(saltedId, token);
    return token;
  }

  #addKey(key: string, token: FamilyToken, forms = HMAC.test(key) ? [key] : this.#formsOf(key)): void {
    for (const form of forms) {
      if (!this.#keys.has(form)) this.#unsearched.set(form, token);
      this.#keys.add(form);
    }
  }
}
