/* A restore lists the leases that it cannot keep. Their credentials count as valid until an operator dismisses them. */
import type { PauseSources, RevokedTokens } from '@coffer/core-api';
import {
  LEFTOVERS_PATH,
  awaitsTakeover,
  isRestored,
  leftoverId,
  namespaceIdOf,
  readLeftover,
  storedLeftovers,
} from '@coffer/core-records';
import type { LostLease, ParsingReader, StoredLeftover } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { asFolder, idKey, tokenLeaseId } from './records.ts';

/** An entry of the list. Its `name` is the lease ID. */
export interface ListedLease extends StoredLeftover {
  readonly entryId: string;
}

/** Begins the error of a request that has revoked all that is not listed. */
export const OTHERS_REVOKED = 'all other leases are revoked, but ';

const NAMED_MAX = 5;

const isAtOrBelow = (path: string, prefix: string): boolean => path === prefix || path.startsWith(asFolder(prefix));

async function isOfBatchTokens({ batchToken }: LostLease, { batch }: RevokedTokens): Promise<boolean> {
  if (!batch || !batchToken) return false;
  const owners = [batchToken.entityId, batchToken.actorId, batchToken.namespace.id];
  const isInScope = batch.scopes.some(({ saltedId, owner }) =>
    saltedId ? saltedId === batchToken.saltedId : !owner || owners.includes(owner),
  );
  return isInScope && batch.isRevoked(batchToken);
}

/** A repeated request finds no tokens, so its subject counts too: an accessor, or a prefix of tokens' leases. */
function isOfStoredTokens(lease: LostLease, revoked: RevokedTokens, saltedIds: ReadonlySet<string>): boolean {
  const { saltedTokenId, batchToken } = lease;
  if (saltedIds.has(saltedTokenId) || (batchToken && saltedIds.has(batchToken.saltedId))) return true;
  if (revoked.keepsChildren) return false;
  return lease.tokens.some(({ saltedId, accessor, namespace, path }) => {
    if (saltedIds.has(saltedId) || accessor === revoked.subject) return true;
    return namespace.id === revoked.namespace.id && isAtOrBelow(tokenLeaseId(path, saltedId), revoked.subject);
  });
}

const firstSegmentOf = (path: string): string => path.split('/', 1).join();

/** What `isOfStoredTokens` may find a lease by. A prefix of tokens' leases is narrowed down by its first segment. */
function namesOfTokens({ saltedTokenId, batchToken, tokens }: LostLease): ReadonlySet<string> {
  const names = tokens.flatMap(({ saltedId, accessor, path }) => [saltedId, accessor, firstSegmentOf(path)]);
  return new Set([saltedTokenId, batchToken?.saltedId ?? '', ...names].filter(Boolean));
}

/** Finds the listed leases that a revocation covers, and says what to do about them. */
export class ListedLeases {
  readonly #deps: PauseSources & { readonly backend: ParsingReader };
  /** The entries' IDs by `namesOfTokens`. Only a restore adds entries, and it starts new services. */
  #entryIds: Promise<ReadonlyMap<string, readonly string[]>> | undefined;

  constructor(deps: PauseSources & { readonly backend: ParsingReader }) {
    this.#deps = deps;
  }

  /** Returns one entry, or none. The lease may be of a namespace below this one, which the restore has lost too. */
  async withId(namespace: NamespaceRef, leaseId: string): Promise<readonly ListedLease[]> {
    for (const namespaceId of new Set([namespace.id, namespaceIdOf(leaseId)])) {
      const entryId = leftoverId(idKey(namespaceId, leaseId), leaseId);
      const leftover = await readLeftover(this.#deps.backend, entryId);
      if (leftover?.namespace.startsWith(namespace.path)) return [{ ...leftover, entryId }];
    }
    return [];
  }

  /** @param prefixes each may be a lease ID. '' stands for the namespace, with lost namespaces below it */
  below(namespace: NamespaceRef, prefixes: ReadonlySet<string>): Promise<readonly ListedLease[]> {
    return this.#matching((listed) =>
      prefixes.values().some((prefix) => isAtOrBelow(listed.namespace + listed.name, namespace.path + prefix)),
    );
  }

  /** @throws RequestError `bad-request` if any would have ended with the tokens */
  async rejectOfTokens(revoked: RevokedTokens): Promise<void> {
    const leases = await (revoked.batch
      ? this.#matching(({ lease }) => !!lease && isOfBatchTokens(lease, revoked))
      : this.#ofStoredTokens(revoked));
    if (leases.length === 0) return;
    // The names in the other system may include a server, which the holder of a token must not learn.
    const warnings = this.warningsOf(leases.map((each) => ({ ...each, details: {} })));
    const message = `the tokens are revoked, but ${warnings.join('; ')}`;
    throw new RequestError('bad-request', message, { detail: { type: 'lease-lost' } });
  }

  /** It runs for every logout, so it reads only the entries that name one of the tokens. */
  async #ofStoredTokens(revoked: RevokedTokens): Promise<readonly ListedLease[]> {
    this.#entryIds ??= this.#readEntryIds().catch((error: unknown) => {
      this.#entryIds = undefined;
      throw error;
    });
    const entryIds = await this.#entryIds;
    const saltedIds = new Set(revoked.saltedIds);
    const names = [...saltedIds, firstSegmentOf(revoked.subject)];
    const found: ListedLease[] = [];
    for (const entryId of new Set(names.flatMap((name) => entryIds.get(name) ?? []))) {
      const leftover = await readLeftover(this.#deps.backend, entryId);
      if (leftover?.lease && isOfStoredTokens(leftover.lease, revoked, saltedIds)) found.push({ ...leftover, entryId });
    }
    return found;
  }

  async #readEntryIds(): Promise<ReadonlyMap<string, readonly string[]>> {
    const entryIds = new Map<string, string[]>();
    for await (const [entryId, { lease }] of storedLeftovers(this.#deps.backend))
      for (const name of lease ? namesOfTokens(lease) : []) entryIds.getOrInsertComputed(name, () => []).push(entryId);
    return entryIds;
  }

  async #matching(matches: (leftover: StoredLeftover) => MaybePromise<boolean>): Promise<readonly ListedLease[]> {
    const found: ListedLease[] = [];
    for await (const [entryId, leftover] of storedLeftovers(this.#deps.backend))
      if (leftover.type === 'lease' && (await matches(leftover))) found.push({ ...leftover, entryId });
    return found;
  }

  /** Returns a text for each of the first ones, and one that counts the rest. */
  warningsOf(leases: readonly ListedLease[]): readonly string[] {
    const warnings = leases.slice(0, NAMED_MAX).map((listed) => this.#warningOf(listed));
    const rest = leases.length - warnings.length;
    return rest === 0 ? warnings : [...warnings, `${LEFTOVERS_PATH} lists ${String(rest)} more of these leases`];
  }

  #warningOf(listed: ListedLease): string {
    const { entryId, name, details } = listed;
    const names = Object.keys(details).length > 0 ? ` ${JSON.stringify(details)}` : '';
    const isOriginals = awaitsTakeover(this.#deps) && isRestored(this.#deps, listed);
    const first = isOriginals ? 'Leave it to the original cluster' : 'Remove it in its system';
    return (
      `a restore has lost the lease ${name}, so its credential${names} may still be valid. ${first}, and then run ` +
      `"coffer delete ${LEFTOVERS_PATH}/${entryId}" in the root namespace (condition: restore-leftovers)`
    );
  }

  /** @param done begins the error with what the request has done @throws RequestError `bad-request` if there is any */
  reject(leases: readonly ListedLease[], done = ''): void {
    if (leases.length > 0) throw badRequest(done + this.warningsOf(leases).join('; '));
  }
}
