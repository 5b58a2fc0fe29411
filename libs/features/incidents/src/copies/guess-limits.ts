/* A search tells whether a value is stored. So a client may compare only a few with what it may not read. */
import { MIN_SEARCHED_LENGTH, base64Text } from '@coffer/byte-tools';
import type { Owner } from '@coffer/core-api';
import type { Requester } from '@coffer/core-authorizer';
import type { CopyQuery } from '@coffer/feature-kv-rotation';
import { assert, mapSharing } from '@coffer/kernel';
import type { KeyedHash } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import { digestOf, isKey } from '../leaked-values.ts';
import { isRoot } from './caller-sight.ts';
import { HourlyBudget } from './hourly-budget.ts';
import type { HourlyBudgetDeps } from './hourly-budget.ts';

const CREDENTIALS_PER_SEARCH = 20;
const SEARCHES_PER_HOUR = 30;
/** Of the values that come from a secret or an endpoint. A second identity may have put them there as guesses. */
const VALUES_PER_HOUR = 1000;

const NOT_COMPARED = 'were not compared with the secrets, settings and audit logs that you may not read';
const ADMINISTRATOR = 'repeat with a token that may read them all, with sudo';
const TOO_SHORT =
  `credentials of fewer than ${String(MIN_SEARCHED_LENGTH)} characters ` + `${NOT_COMPARED}: ${ADMINISTRATOR}`;
const TOO_MANY =
  `this search has more than ${String(CREDENTIALS_PER_SEARCH)} credentials that you could have chosen, so they ` +
  `${NOT_COMPARED}: search for fewer at a time, or ${ADMINISTRATOR}`;
const TOO_OFTEN =
  `you have made ${String(SEARCHES_PER_HOUR)} different searches in one hour, so these credentials ${NOT_COMPARED}: ` +
  `wait, or ${ADMINISTRATOR}`;
const TOO_MANY_AT_ONCE =
  `this search has over ${String(VALUES_PER_HOUR)} values that are no generated keys, so they ${NOT_COMPARED}: ` +
  ADMINISTRATOR;
const TOO_MANY_READ =
  `your searches have over ${String(VALUES_PER_HOUR)} different values in one hour, so these ${NOT_COMPARED}: ` +
  `wait, or ${ADMINISTRATOR}`;
const TOO_MANY_DISMISSED =
  'nothing was dismissed: the marks that you dismiss on secrets that you may not read have over ' +
  `${String(VALUES_PER_HOUR)} values in one hour. Use a token that may read and undelete this secret`;
const TOO_MANY_ROTATED = `its owner's rotations had over ${String(VALUES_PER_HOUR)} values in one hour`;

export interface SearchedValues {
  readonly values: ReadonlySet<string>;
  /** Those from a secret that the caller may not write, unless its entity put them there. Others may be guesses. */
  readonly vouched: ReadonlySet<string>;
}

/** Which values are compared with what the caller may not read. */
export interface Admission {
  readonly admitted: ReadonlySet<string>;
  /** Why the others are not, and what to do. Undefined if there are none. */
  readonly limit: string | undefined;
}

/** A new token must not bring a new budget, so those without an entity share that of their namespace. */
const clientOf = ({ entityId, namespace }: Pick<Owner, 'entityId' | 'namespace'>): string => entityId || namespace.id;

/** A generated key cannot be guessed, so no limit counts it. The base64 of a guess only looks like one. */
const isGuessable = (value: string): boolean => !isKey(value) || base64Text(value) !== undefined;

/** Whether the values of a rotation come from an endpoint that a root token chose. */
export const hasNoGuesses = ({ owner, isFromEndpoint }: CopyQuery): boolean =>
  isFromEndpoint && isRoot(owner.origin.policies);

export class GuessLimits {
  readonly #key: KeyedHash;
  readonly #searches: HourlyBudget;
  readonly #vouchedValues: HourlyBudget;
  readonly #dismissedValues: HourlyBudget;
  readonly #rotatedValues: HourlyBudget;

  constructor(deps: HourlyBudgetDeps, key: KeyedHash) {
    this.#key = key;
    this.#searches = new HourlyBudget(deps, 'searches', SEARCHES_PER_HOUR);
    this.#vouchedValues = new HourlyBudget(deps, 'vouched', VALUES_PER_HOUR);
    this.#dismissedValues = new HourlyBudget(deps, 'dismissed', VALUES_PER_HOUR);
    this.#rotatedValues = new HourlyBudget(deps, 'rotated', VALUES_PER_HOUR);
  }

  /** Counts one search of an incident. The result does not depend on what the secrets hold. */
  async admit({ principal }: Requester, { values, vouched }: SearchedValues): Promise<Admission> {
    assert(principal !== undefined, 'a search has a caller');
    if (isRoot(principal.token.policies)) return { admitted: values, limit: undefined };
    const client = clientOf(principal.token);
    const guessable = new Set(values.values().filter(isGuessable));
    const keys = values.difference(guessable);
    try {
      const guesses = await this.#admitGuesses(client, guessable.difference(vouched));
      const read = await this.#admitVouched(client, guessable.intersection(vouched));
      return { admitted: keys.union(guesses.admitted).union(read.admitted), limit: read.limit ?? guesses.limit };
    } catch (error) {
      // A response must go on while storage takes no writes, as on a nearly full disk.
      if (!(error instanceof RequestError)) throw error;
      const cause = `this search could not be counted (${error.code})`;
      return { admitted: keys, limit: `${cause}, so its values ${NOT_COMPARED}: ${ADMINISTRATOR}` };
    }
  }

  /** Counts the values of a mark that a caller dismisses. @throws RequestError `bad-request` for too many */
  async countDismissal({ principal }: Requester, digests: readonly string[]): Promise<void> {
    assert(principal !== undefined, 'a dismissal has a caller');
    if (await this.#dismissedValues.spend(clientOf(principal.token), digests)) return;
    throw badRequest(digests.length > VALUES_PER_HOUR ? TOO_MANY_DISMISSED : `${TOO_MANY_DISMISSED}, or wait`);
  }

  /** Counts the values of a rotation. @returns why they cannot be searched for now, if so */
  async limitOfRotated(query: CopyQuery, values: readonly string[]): Promise<string | undefined> {
    if (hasNoGuesses(query)) return undefined;
    const digests = await this.#digestsOf(values.filter(isGuessable));
    const isAdmitted = await this.#rotatedValues.spend(clientOf(query.owner), digests);
    return isAdmitted ? undefined : TOO_MANY_ROTATED;
  }

  async #admitGuesses(client: string, guesses: ReadonlySet<string>): Promise<Admission> {
    const long = [...guesses].filter(({ length }) => length >= MIN_SEARCHED_LENGTH).sort();
    if (long.length > CREDENTIALS_PER_SEARCH) return { admitted: new Set(), limit: TOO_MANY };
    if (long.length > 0 && !(await this.#searches.spend(client, [digestOf(this.#key, JSON.stringify(long))])))
      return { admitted: new Set(), limit: TOO_OFTEN };
    return { admitted: new Set(long), limit: long.length < guesses.size ? TOO_SHORT : undefined };
  }

  async #admitVouched(client: string, vouched: ReadonlySet<string>): Promise<Admission> {
    if (vouched.size > VALUES_PER_HOUR) return { admitted: new Set(), limit: TOO_MANY_AT_ONCE };
    const isAdmitted = await this.#vouchedValues.spend(client, await this.#digestsOf([...vouched]));
    return isAdmitted ? { admitted: vouched, limit: undefined } : { admitted: new Set(), limit: TOO_MANY_READ };
  }

  #digestsOf(values: readonly string[]): Promise<readonly string[]> {
    return mapSharing(values, (value) => digestOf(this.#key, value));
  }
}
