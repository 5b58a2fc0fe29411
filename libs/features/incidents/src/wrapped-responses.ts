import type { Wrapped } from '@coffer/feature-log-search';
import type { FoundRequest } from './log-trail.ts';
import type { FamilyToken, TokenFamily } from './token-family.ts';

/** What the audit logs show of one wrapping token. */
interface WrappingLife {
  /** The request whose response it wraps. */
  origin?: FoundRequest;
  /** The request that unwrapped or rewrapped it. */
  end?: FoundRequest;
  isCounted?: true;
}

/**
 * Follows wrapping tokens through the requests of other clients: back to what was wrapped, and on to what unwrapping
 * or rewrapping returned.
 */
export class WrappedResponses {
  readonly #family: TokenFamily;
  readonly #lives = new Map<FamilyToken, WrappingLife>();

  constructor(family: TokenFamily) {
    this.#family = family;
  }

  /**
   * Adds the tokens of a request to the family.
   *
   * @param caller undefined if it is not of the family
   * @returns the token through which the family has the response
   */
  follow(request: FoundRequest, caller: FamilyToken | undefined): FamilyToken | undefined {
    const family = this.#family;
    const { wrapped, unwrapped } = request;
    const holder = caller ?? family.find(wrapped?.token) ?? family.find(unwrapped?.token);
    if (!holder) return undefined;
    const opened = unwrapped && family.add(unwrapped.token, holder);
    if (opened) this.#lifeOf(opened).end = request;
    if (wrapped && !wrapped.isCredential) this.#lifeOf(family.add(wrapped.token, holder)).origin = request;
    // The caller of a renewal had the token before, and it may be anybody's.
    const isRenewal = (wrapped ?? (opened && this.#lifeOf(opened).origin?.wrapped))?.isRenewal;
    if (!isRenewal) for (const token of request.obtained) family.add(token, holder);
    return holder;
  }

  /** The request that returned the content of a wrapping token, after any rewrapping. */
  unwrappingOf(wrapped: Wrapped | undefined): FoundRequest | undefined {
    const chain = new Set([this.#family.find(wrapped?.token)]);
    for (const token of chain) {
      const end = token && this.#lives.get(token)?.end;
      if (!end?.wrapped) return end;
      chain.add(this.#family.find(end.wrapped.token));
    }
    return undefined;
  }

  /** Only the request that created a wrapped batch token shows its namespace, and whether it has a parent. */
  describeBatchTokens(): void {
    for (const { origin } of this.#lives.values()) {
      if (!origin?.wrapped?.hidesToken || origin.unwrapped) continue;
      const token = this.#family.find(this.unwrappingOf(origin.wrapped)?.obtained[0]);
      const creator = this.#family.find(origin.caller);
      if (!token || token === creator) continue;
      const { namespaceId, hasParent, isLogin, loggedMs } = origin.wrapped.token;
      Object.assign(token, { namespaceId, hasParent: hasParent && creator !== undefined, isLogin, loggedMs });
      token.parent = creator ?? token.parent;
    }
  }

  /** Held requests of other clients that were run by unwrapping, each once. The log names only their requesters. */
  *takeReleased(): Generator<readonly [FoundRequest, FamilyToken]> {
    for (const [token, life] of this.#lives) {
      const { origin, end, isCounted } = life;
      if (!origin?.isHeld || !end || isCounted || this.#family.find(origin.caller)) continue;
      life.isCounted = true;
      yield [{ ...origin, timeMs: end.timeMs }, token];
    }
  }

  /** The keys of wrapping tokens that hold the response to a renewal. */
  renewalKeys(): readonly string[] {
    return [...this.#lives.values()].flatMap(({ origin }) =>
      origin?.wrapped?.isRenewal ? origin.wrapped.token.keys : [],
    );
  }

  /** Wrapping tokens whose content is unknown. */
  withoutOrigin(): readonly FamilyToken[] {
    return this.#family.tokens.filter((token) => token.type === 'wrapping' && !this.#lives.get(token)?.origin);
  }

  /**
   * Wrapping tokens that may have given somebody a token or lease which the logs do not name.
   *
   * @param seesAll the logs of all namespaces were searched: a wrapping token works in each
   */
  withoutEnd(seesAll: boolean): readonly FamilyToken[] {
    return [...this.#lives].flatMap(([token, { origin, end }]) => {
      if (!origin || (origin.isHeld && this.#family.find(origin.caller))) return [];
      const hidesToken = origin.wrapped?.hidesToken === true;
      const isLost = end
        ? (origin.isHeld || end.unwrapped?.isOpaque) && (hidesToken || !this.#family.find(origin.caller))
        : !token.stored?.isValid && (hidesToken || !seesAll);
      return isLost ? [token] : [];
    });
  }

  /** Paths of the responses that other clients wrapped. */
  foreignPaths(): readonly string[] {
    const paths = [...this.#lives.values()].flatMap(({ origin }) =>
      origin && !origin.unwrapped && !this.#family.find(origin.caller) ? [origin.namespace.path + origin.path] : [],
    );
    return [...new Set(paths)].sort();
  }

  #lifeOf(token: FamilyToken): WrappingLife {
    // As a caller it was logged as a service token.
    Object.assign(token, { type: 'wrapping' });
    const life = this.#lives.get(token) ?? {};
    this.#lives.set(token, life);
    return life;
  }
}
