import { keyPages, parseFrozen } from '@coffer/core-records';
import type { LeaseEntry, TokenEntry, TokenSummary } from '@coffer/core-api';
import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { inTurns } from '../comparison/in-turns.ts';
import type { StoredObject } from './stored-report.ts';

const KEYS_PER_PAGE = 200;
/** The members of `TokenEntry.internal` in which auth methods name the credential of a login, by its type. */
const LOGIN_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['user', ['username']],
  ['role', ['role', 'role_name', 'name']],
  ['secret-id', ['secret_id_accessor']],
]);

export interface Store extends Pick<ParsingBackend, 'keys' | 'getParsed'> {
  /** See `storedTerm`. */
  readonly termOf: (key: string) => Promise<number | undefined>;
  readonly accessorKeyOf: (accessor: string) => string;
}

export type Promotion = Pick<StoredObject, 'promotedMs' | 'sharedTerm'>;

/** A token that has a record. Only a stored service token has `entry`. */
export interface KnownToken extends TokenSummary {
  readonly entry?: Pick<TokenEntry, 'path' | 'policies'> & {
    /** The names of the user, role and secret ID that it was obtained with, by type, in lower case. */
    readonly sources: Readonly<Record<string, string>>;
  };
}

export type KnownLease = Pick<
  LeaseEntry,
  'id' | 'namespace' | 'mountAccessor' | 'path' | 'issuedMs' | 'saltedTokenId'
> & {
  readonly batchToken: LeaseEntry['batchToken'];
};

async function* recordsBelow<T>(
  store: Store,
  prefix: string,
  parse: (bytes: Uint8Array) => T,
): AsyncGenerator<readonly [string, T]> {
  for await (const keys of keyPages(store, prefix, KEYS_PER_PAGE))
    for await (const key of inTurns(keys)) {
      const record = await store.getParsed(key, parse);
      if (record) yield [key, record];
    }
}

/**
 * A clock that was set back gives an earlier date, so the encryption key decides too: a promotion rotates it.
 *
 * @param indexKey of a record that only the creation writes, whereas a renewal writes the one at `key` again
 */
async function isIssuedSince(
  store: Store,
  { promotedMs, sharedTerm }: Promotion,
  issuedMs: number,
  key: string,
  indexKey: () => string,
): Promise<boolean> {
  const mayBeNew = async (one: string): Promise<boolean> => ((await store.termOf(one)) ?? Infinity) > sharedTerm;
  return issuedMs >= promotedMs || ((await mayBeNew(key)) && mayBeNew(indexKey()));
}

function knownToken(token: TokenEntry): KnownToken {
  const { saltedId, accessor, type, namespace, entityId, displayName, createdMs, ttlSeconds, expiresMs } = token;
  const sources: Record<string, string> = token.role ? { role: token.role.toLowerCase() } : {};
  for (const [source, members] of LOGIN_MEMBERS) {
    const name = members.map((member) => token.internal?.[member]).find((value) => typeof value === 'string');
    if (name !== undefined) sources[source] = name.toLowerCase();
  }
  const facts = { saltedId, accessor, type, namespace, entityId, displayName, createdMs, ttlSeconds, expiresMs };
  return {
    ...facts,
    creator: token.creator ?? token.parent,
    entry: { path: token.path, policies: token.policies, sources },
  };
}

/** The tokens and leases that were issued since a promotion, and which token obtained which. */
export class DerivedTokens {
  /** Older ones too, by salted ID. */
  readonly all = new Map<string, KnownToken>();
  readonly tokens: KnownToken[] = [];
  readonly leases: KnownLease[] = [];
  readonly #byCreator = new Map<string, KnownToken[]>();

  static async read(store: Store, namespaces: readonly NamespaceRef[], since: Promotion): Promise<DerivedTokens> {
    const found = new DerivedTokens();
    for (const { id: namespaceId } of namespaces) {
      const tokens = recordsBelow(store, tokenRecords.tokensOf(namespaceId), tokenRecords.parseToken);
      for await (const [key, token] of tokens) {
        if (token.wrapping) continue;
        const indexKey = (): string => store.accessorKeyOf(token.accessor);
        found.#add(knownToken(token), await isIssuedSince(store, since, token.createdMs, key, indexKey));
      }
      const leases = recordsBelow(store, leaseRecords.leasesOf(namespaceId), leaseRecords.parseLease);
      for await (const [key, lease] of leases) {
        const { id, namespace, mountAccessor, path, issuedMs, saltedTokenId, batchToken } = lease;
        const indexKey = (): string =>
          leaseRecords.tokenKey(saltedTokenId || (batchToken?.saltedId ?? ''), namespaceId, id);
        if (lease.secret && (await isIssuedSince(store, since, issuedMs, key, indexKey)))
          found.leases.push({ id, namespace, mountAccessor, path, issuedMs, saltedTokenId, batchToken });
      }
    }
    // Read last, since a concurrent revocation moves a token here.
    for await (const [key, record] of recordsBelow(store, tokenRecords.SUMMARY_KEYS, parseFrozen)) {
      const summary = record as TokenSummary;
      const indexKey = (): string => tokenRecords.createdBy(summary.creator) + summary.saltedId;
      found.#add(summary, await isIssuedSince(store, since, summary.createdMs, key, indexKey));
    }
    return found;
  }

  #add(token: KnownToken, isNew: boolean): void {
    if (this.all.has(token.saltedId)) return;
    this.all.set(token.saltedId, token);
    if (!isNew) return;
    this.tokens.push(token);
    const siblings = this.#byCreator.get(token.creator) ?? [];
    siblings.push(token);
    this.#byCreator.set(token.creator, siblings);
  }

  /** The latest issue time of these tokens and leases, or 0. */
  get newestMs(): number {
    const ofTokens = this.tokens.reduce((newest, { createdMs }) => Math.max(newest, createdMs), 0);
    return this.leases.reduce((newest, { issuedMs }) => Math.max(newest, issuedMs), ofTokens);
  }

  withDescendants(roots: readonly KnownToken[]): ReadonlySet<KnownToken> {
    const found = new Set(roots);
    for (const { saltedId } of found) for (const token of this.#byCreator.get(saltedId) ?? []) found.add(token);
    return found;
  }
}
