import type { LoggedToken } from '../search/traced-request.ts';
import type { StoredToken } from './stored-tokens.ts';

/** The leaked token, or one that descends from it. */
export interface FamilyToken extends Omit<LoggedToken, 'keys'> {
  /** Names it within one report, such as `token-2`. */
  readonly label: string;
  /** The token that created or unwrapped it. */
  parent?: FamilyToken | undefined;
  /** Set if it was valid at some point of the investigation. */
  stored?: StoredToken;
}

/** Keys that the audit logs have not been searched for. */
export interface Unsearched {
  readonly keys: readonly string[];
  /** The earliest issue time of their tokens; 0 if one is unknown. */
  readonly issuedMs: number;
}

const HMAC = /^hmac-sha256:[0-9a-f]{64}$/;

/**
 * The tokens of an incident. The audit log knows those that have ended, and orphans; the token store knows those that
 * were created before the log begins. The HMAC of the accessor joins the two.
 */
export class TokenFamily {
  readonly tokens: FamilyToken[] = [];
  readonly #formsOf: (text: string) => readonly string[];
  /** By the HMAC of each key. */
  readonly #byHmac = new Map<string, FamilyToken>();
  /** Every key as the log may have it. */
  readonly #keys = new Set<string>();
  readonly #unsearched = new Map<string, FamilyToken>();
  #storedByHmac = new Map<string, StoredToken>();
  #storedByParent = new Map<string, readonly StoredToken[]>();

  /** @param formsOf what a plaintext may look like in the log, its HMAC first */
  constructor(formsOf: (text: string) => readonly string[]) {
    this.#formsOf = formsOf;
  }

  /** All keys, searched or not. */
  get keys(): readonly string[] {
    return [...this.#keys];
  }

  /** Adds a token, or what is new about a known one, with its valid descendants. */
  add(logged: LoggedToken, parent?: FamilyToken): FamilyToken {
    const token = this.#merge(logged, parent);
    // A list that grows, since clients choose how deep a tree is.
    const waiting = [token];
    for (const next of waiting) {
      const saltedId = next.stored?.saltedId ?? '';
      const children = this.#storedByParent.get(saltedId) ?? [];
      this.#storedByParent.delete(saltedId);
      for (const child of children) waiting.push(this.#merge({ keys: [child.accessor] }, next));
    }
    return token;
  }

  find(logged: LoggedToken | undefined): FamilyToken | undefined {
    return logged?.keys.map((key) => this.#byHmac.get(this.#hmacOf(key))).find(Boolean);
  }

  /** Whether a text is a token or accessor of the family, or the accessor of any valid token. */
  isKnownKey(text: string): boolean {
    const hmac = this.#hmacOf(text);
    return this.#byHmac.has(hmac) || this.#storedByHmac.has(hmac);
  }

  /** Takes in the token store as it is now. @param entityId all its tokens belong to the family */
  async load(all: AsyncIterable<StoredToken>, entityId: string | undefined): Promise<void> {
    const byHmac = new Map<string, StoredToken>();
    for await (const stored of all) byHmac.set(this.#hmacOf(stored.accessor), stored);
    this.#storedByHmac = byHmac;
    this.#storedByParent = Map.groupBy(byHmac.values(), ({ parent }) => parent);
    this.#storedByParent.delete('');
    for (const [hmac, stored] of byHmac)
      if (this.#byHmac.has(hmac) || stored.entityId === entityId) this.add({ keys: [stored.accessor] });
  }

  /** Whether a token was valid when the store was last loaded. */
  isValid({ stored }: FamilyToken): boolean {
    return stored !== undefined && this.#storedByHmac.has(this.#hmacOf(stored.accessor));
  }

  /** Hands out up to `limit` keys, each once. */
  takeUnsearched(limit: number): Unsearched {
    const taken = this.#unsearched.entries().take(limit).toArray();
    for (const [key] of taken) this.#unsearched.delete(key);
    const issuedMs = taken.reduce((earliest, [, token]) => Math.min(earliest, token.issuedMs ?? 0), Infinity);
    return { keys: taken.map(([key]) => key), issuedMs };
  }

  #merge({ keys, ...facts }: LoggedToken, parent: FamilyToken | undefined): FamilyToken {
    const hmacs = keys.map((key) => this.#hmacOf(key));
    const known = hmacs.map((hmac) => this.#byHmac.get(hmac)).find(Boolean);
    const token = known ?? { label: `token-${String(this.tokens.length + 1)}` };
    if (!known) this.tokens.push(token);
    if (parent !== token) token.parent ??= parent;
    const stored = hmacs.map((hmac) => this.#storedByHmac.get(hmac)).find(Boolean);
    if (stored) {
      const { type, displayName, entityId, createdMs: issuedMs } = stored;
      Object.assign(token, { stored, type, displayName, entityId, issuedMs });
    }
    for (const [name, fact] of Object.entries(facts))
      if (token[name as keyof FamilyToken] === undefined) Object.assign(token, { [name]: fact });
    for (const hmac of hmacs) this.#byHmac.set(hmac, token);
    for (const form of keys.flatMap((key) => (HMAC.test(key) ? [key] : this.#formsOf(key)))) {
      if (!this.#keys.has(form)) this.#unsearched.set(form, token);
      this.#keys.add(form);
    }
    return token;
  }

  #hmacOf(key: string): string {
    return HMAC.test(key) ? key : (this.#formsOf(key)[0] ?? key);
  }
}
