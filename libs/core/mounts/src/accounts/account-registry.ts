import type { LiveMount } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { AccountClaim, AccountUse, MountContext, NamespaceRef, RequestError } from '@coffer/sdk';
import { AccountIndex } from './account-index.ts';
import { isConflict, isSameAccount } from './holder-set.ts';

export interface AccountRegistryDeps {
  /** Loads the namespace if it rests. */
  readonly mountsOf: (namespace: NamespaceRef) => Promise<readonly LiveMount[]>;
}

/** A use of an account, with its API path in the namespace. */
export interface LocatedUse {
  readonly path: string;
  readonly use: AccountUse;
}

/** A rotated record, and the others that use its account. */
export interface SharedAccount {
  readonly path: string;
  readonly others: readonly LocatedUse[];
}

interface IndexedMount {
  readonly mount: LiveMount;
  readonly index: AccountIndex;
}

/** The holder of a claim. A record is never in conflict with itself. */
interface Claimant {
  readonly index: AccountIndex;
  readonly key: string;
}

function conflictsIn(
  mounts: readonly IndexedMount[],
  set: 'stored' | 'claimed',
  own: Claimant,
  use: AccountUse,
): readonly LocatedUse[] {
  return mounts.flatMap(({ mount, index }) =>
    index[set]
      .conflictsWith(use)
      .filter(({ key }) => index !== own.index || key !== own.key)
      .map((holder) => ({ path: mount.prefix + holder.use.path, use: holder.use })),
  );
}

/** Returns undefined for the rotation of a record that uses no account. */
function claimedUse(claim: AccountClaim, stored: AccountUse | undefined): AccountUse | undefined {
  if (claim.action !== 'rotate') return claim.use;
  return stored && { ...stored, ids: [...stored.ids, ...(claim.moreIds ?? [])], isRotated: true };
}

function conflictError(use: AccountUse, other: LocatedUse, isVisible: boolean): RequestError {
  const name = isVisible ? other.path : 'another role or configuration of this namespace';
  if (!use.isRotated)
    return badRequest(
      `the credential of this account is rotated by ${name}, which would lock this one out: use another account, ` +
        'or end that rotation first',
    );
  return badRequest(
    `the same account is used by ${name}, which a rotation would lock out: give one of them another account, ` +
      'or delete one',
  );
}

/** @throws RequestError if the hidden copy of a configuration needs the account to revoke its leases */
async function rejectFormerUsers(
  mounts: readonly IndexedMount[],
  own: Claimant,
  use: AccountUse,
  mayRead: (path: string) => boolean,
): Promise<void> {
  for (const { mount, index } of mounts) {
    if (mount.unavailable !== undefined) continue;
    const isSame = (other: AccountUse): boolean => isSameAccount(use, other);
    const rotatedKey = index === own.index ? own.key : undefined;
    const path = await mount.type.externalAccounts?.formerUser?.(mount.engine, isSame, rotatedKey);
    if (path === undefined) continue;
    const name = mayRead(mount.prefix + path) ? mount.prefix + path : 'a configuration of this namespace';
    throw badRequest(
      `the same account is needed to revoke the leases that ${name} issued before it was changed or deleted: ` +
        'revoke them, or wait until they have expired',
    );
  }
}

/**
 * Keeps the records of a namespace from locking each other out of an account in another system. Only the active node
 * writes and rotates, so claims need no storage.
 */
export class AccountRegistry {
  readonly #deps: AccountRegistryDeps;
  /** An index ends with its mount's instance. */
  readonly #indexes = new WeakMap<MountContext, AccountIndex>();
  /** The last result of `sharedIn`, by the first index of the namespace. */
  readonly #lastShared = new WeakMap<AccountIndex, { state: string; shared: readonly SharedAccount[] }>();

  constructor(deps: AccountRegistryDeps) {
    this.#deps = deps;
  }

  /** @param key within the mount */
  invalidate(mount: LiveMount, key: string): void {
    this.#indexes.get(mount.context)?.invalidate(key);
  }

  invalidateAll(mount: LiveMount): void {
    this.#indexes.get(mount.context)?.invalidateAll();
  }

  /** See `SystemView.claim`. */
  async claim(
    { namespace, uuid }: LiveMount['entry'],
    claim: AccountClaim,
    mayRead: (path: string) => boolean = () => false,
  ): Promise<() => void> {
    const mounts = await this.#refreshed(namespace);
    const index = mounts.find(({ mount }) => mount.entry.uuid === uuid)?.index;
    const { key } = claim;
    const stored = index?.get(key)?.use;
    const use = claimedUse(claim, stored);
    if (!index || !use) return () => undefined;

    const addsAccount = use.ids.some((id) => !stored?.ids.includes(id));
    const rejectConflicts = (set: 'stored' | 'claimed'): void => {
      // A write that leaves a stored conflict as it is does no harm, and may be a step out of it.
      const isKnown = (other: LocatedUse): boolean =>
        claim.action !== 'rotate' && stored !== undefined && isConflict(stored, other.use);
      const others = conflictsIn(mounts, set, { index, key }, use).filter((other) => !isKnown(other));
      const visible = others.find(({ path }) => mayRead(path));
      const other = visible ?? others[0];
      if (other) throw conflictError(use, other, other === visible);
    };
    rejectConflicts('stored');
    // Nothing is awaited between this check and the claim, so exactly one of two concurrent claims succeeds.
    rejectConflicts('claimed');
    const holder = { key, use };
    index.claimed.add(holder);
    const release = (): void => index.claimed.delete(holder);
    try {
      // Another claim may have been stored and released during the first refresh.
      await Promise.all(mounts.map((each) => each.index.refresh()));
      rejectConflicts('stored');
      const changesCredential = claim.action === 'rotate' || (claim.action === 'take-over' && addsAccount);
      if (changesCredential) await rejectFormerUsers(mounts, { index, key }, use, mayRead);
      return release;
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Returns the records of a namespace whose rotations are rejected. */
  async sharedIn(namespace: NamespaceRef): Promise<readonly SharedAccount[]> {
    const mounts = await this.#refreshed(namespace);
    const [first] = mounts;
    if (!first) return [];
    const state = JSON.stringify(mounts.map(({ mount, index }) => [mount.entry.uuid, mount.prefix, index.version]));
    const last = this.#lastShared.get(first.index);
    if (last?.state === state) return last.shared;
    const shared: SharedAccount[] = [];
    for (const { mount, index } of mounts)
      for (const { key, use } of index.holders()) {
        const others = use.isRotated ? conflictsIn(mounts, 'stored', { index, key }, use) : [];
        if (others.length > 0) shared.push({ path: mount.prefix + use.path, others });
      }
    this.#lastShared.set(first.index, { state, shared });
    return shared;
  }

  async #refreshed(namespace: NamespaceRef): Promise<readonly IndexedMount[]> {
    const all = await this.#deps.mountsOf(namespace);
    const mounts = all
      .filter(({ type }) => type.externalAccounts)
      .map((mount) => ({ mount, index: this.#indexOf(mount) }));
    await Promise.all(mounts.map(({ index }) => index.refresh()));
    return mounts;
  }

  #indexOf({ type, context }: LiveMount): AccountIndex {
    assert(type.externalAccounts !== undefined, 'the mount declares its accounts');
    const index = this.#indexes.get(context) ?? new AccountIndex(type.externalAccounts, context.view);
    this.#indexes.set(context, index);
    return index;
  }
}
