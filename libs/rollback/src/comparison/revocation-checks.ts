import { isRecordOf } from '@coffer/core-records';
import type { Comparison, EndChecks, LeaseEntry, TokenEntry } from '@coffer/core-api';
import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-tokens';
import type { LostRecord } from '@coffer/sdk';

const { DUE_INDEX, idKey, tokenLeaseId } = leaseRecords;
const { parseRevocation, parseToken, revokingKey, tokenKey } = tokenRecords;

/** What is known of how two states came to differ. The views cover the whole store. */
export interface ComparedHistories
  extends Pick<LostRecord, 'replaced' | 'surviving'>, Pick<Comparison, 'endMs' | 'isFromBeforeFork'> {
  /** Storage keys of all lost records. */
  readonly lostKeys: () => AsyncIterable<string>;
  /** Storage keys that the former primary's log has after the fork. */
  readonly loggedKeys: () => AsyncIterable<string>;
  readonly isLogComplete: boolean;
}

type CheckedLease = Pick<LeaseEntry, 'namespace' | 'id' | 'secret' | 'saltedTokenId'>;

/** Finds the tokens and leases that ended on the former primary, and that must still not be revoked on the new one. */
export class RevocationChecks implements EndChecks {
  readonly #comparison: ComparedHistories;
  #unexpired: Promise<ReadonlySet<string>> | undefined;
  #aboveOrphans: Promise<ReadonlySet<string>> | undefined;

  constructor(comparison: ComparedHistories) {
    this.#comparison = comparison;
  }

  /** Whether a lease may have run out on the former primary while the new one renewed it. */
  async leaseMayHaveExpired({ namespace, id, secret, saltedTokenId }: CheckedLease): Promise<boolean> {
    // The renewal of a token writes the token, and not always its lease.
    const renewedKey = secret ? idKey(namespace.id, id) : tokenKey(saltedTokenId);
    if (this.#comparison.isFromBeforeFork(renewedKey)) return false;
    return !(await (this.#unexpired ??= this.#readUnexpired())).has(`${namespace.id}/${id}`);
  }

  /** The same of a token, or of an ancestor that it ended with. */
  async tokenMayHaveExpired(saltedId: string): Promise<boolean> {
    for await (const [id, token] of this.#endedAncestry(saltedId)) {
      if (!token) return !this.#comparison.isLogComplete;
      const lease = { namespace: token.namespace, id: tokenLeaseId(token.path, id), saltedTokenId: id };
      if (await this.leaseMayHaveExpired(lease)) return true;
    }
    return false;
  }

  /** Whether descendants of a token outlived it, by `revoke-orphan`. */
  async hasSurvivors(saltedId: string): Promise<boolean> {
    const revocation = await this.#comparison.replaced.getParsed(revokingKey(saltedId), parseRevocation);
    return (
      revocation?.children === 'orphaned' || (await (this.#aboveOrphans ??= this.#readAboveOrphans())).has(saltedId)
    );
  }

  /** A token and its ancestors on the new primary, as far as they ended on the former one. */
  async *#endedAncestry(saltedId: string): AsyncGenerator<readonly [string, TokenEntry | undefined]> {
    const { replaced, surviving } = this.#comparison;
    const seen = new Set(['']);
    for (let id = saltedId; !seen.has(id);) {
      seen.add(id);
      const own = await replaced.getParsed(tokenKey(id), parseToken);
      if (own && !own.revoking) return;
      const token = await surviving.getParsed(tokenKey(id), parseToken);
      yield [id, token];
      id = token?.parent ?? '';
    }
  }

  /** The end of a lease deletes its key in the expiry index, which holds the time that it was due. */
  async #readUnexpired(): Promise<ReadonlySet<string>> {
    const { loggedKeys, endMs } = this.#comparison;
    const names = new Set<string>();
    for await (const key of loggedKeys())
      if (key.startsWith(DUE_INDEX.prefix) && DUE_INDEX.dueMsOf(key) > endMs) names.add(DUE_INDEX.nameOf(key));
    return names;
  }

  async #readAboveOrphans(): Promise<ReadonlySet<string>> {
    const { lostKeys, replaced, surviving } = this.#comparison;
    const ids = new Set<string>();
    for await (const key of lostKeys()) {
      const token = isRecordOf(key, 'sys/token/id/') ? await replaced.getParsed(key, parseToken) : undefined;
      if (token?.parent !== '' || token.revoking) continue;
      // An ancestor that was revoked may lie above one that was not.
      let id = (await surviving.getParsed(key, parseToken))?.parent;
      for (; id && !ids.has(id); id = (await surviving.getParsed(tokenKey(id), parseToken))?.parent) ids.add(id);
    }
    return ids;
  }
}
