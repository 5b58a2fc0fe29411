import type { FoundRequest } from './log-trail.ts';
import type { TokenFamily } from './token-family.ts';

/** About 100 MB. Beyond it, the investigation needs a search for each further generation. */
const EDGES_MAX = 250_000;

/** The keys of a token, or a login secret. */
type Obtained = readonly string[] | string;

/**
 * The tokens and login secrets that each client obtained. Logs are not read in order of time, so a chain of
 * any length is resolved in memory after one pass.
 */
export class Lineage {
  readonly #edges = new Map<string, Obtained[]>();
  /** Wrapping tokens of renewals: the token in them may be anybody's. */
  readonly #renewals: Set<string>;
  #size = 0;

  /** @param renewals those of earlier searches, whose requests are not returned again */
  constructor(renewals: readonly string[]) {
    this.#renewals = new Set(renewals);
  }

  readonly add = (request: FoundRequest): void => {
    if (request.outcome !== 'fine') return;
    const { caller, obtained, wrapped, unwrapped, presentedSecrets, issuedSecrets = [] } = request;
    const [opened] = unwrapped?.token.keys ?? [];
    const callerKey = caller.keys.at(-1);
    if (unwrapped) this.#link(callerKey, unwrapped.token.keys);
    if (wrapped?.isRenewal) for (const key of wrapped.token.keys) this.#renewals.add(key);
    const tokens = [...obtained, ...(wrapped && !wrapped.isCredential ? [wrapped.token] : [])];
    for (const from of presentedSecrets ?? [opened ?? callerKey])
      for (const to of [...tokens.map(({ keys }) => keys), ...issuedSecrets]) this.#link(from, to);
  };

  /** Adds all that the family has obtained, at any depth. */
  extend(family: TokenFamily): void {
    const waiting = new Set(family.keys);
    for (const key of waiting) {
      const holder = family.find({ keys: [key] }) ?? family.holderOf([key]);
      if (!holder || this.#renewals.has(key)) continue;
      for (const to of this.#edges.get(key) ?? []) {
        if (typeof to === 'string') family.addSecret(to, holder);
        else family.add({ keys: to }, holder);
        for (const next of [to].flat()) waiting.add(next);
      }
    }
  }

  #link(from: string | undefined, to: Obtained): void {
    // The caller of a login is the token that it returns.
    if (from === undefined || to.includes(from) || this.#size === EDGES_MAX) return;
    this.#size++;
    const known = this.#edges.get(from);
    if (known) known.push(to);
    else this.#edges.set(from, [to]);
  }
}
