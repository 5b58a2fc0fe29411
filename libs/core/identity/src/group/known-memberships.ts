import { changedFolders, isRecordOf } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import type { AppliedBatch } from '@coffer/storage';
import type { ParsedReader } from '../reader.ts';
import type { StoredEntity } from '../records.ts';
import { NO_GROUPS, membershipIn, membershipOf } from './membership.ts';
import type { Membership } from './membership.ts';
import { GROUP_RECORDS } from './records.ts';
import { GONE_MOUNTS } from '../gone.ts';

/**
 * Remembers what entities get by their groups, on every node: every request with a token asks for it. A change of any
 * group has all of it looked up anew; who joins a group changes the entity, which is another object then.
 */
export class KnownMemberships {
  readonly #reader: ParsedReader;
  #known = new WeakMap<StoredEntity, Membership>();
  readonly #byNamespace = new WeakMap<Membership, Map<string, Membership>>();

  constructor(reader: ParsedReader) {
    this.#reader = reader;
  }

  /** @param entity as the store has it: what a transaction wrote itself is not remembered */
  of(entity: StoredEntity): MaybePromise<Membership> {
    if (entity.groupIds.length === 0) return NO_GROUPS;
    return this.#known.get(entity) ?? this.#find(entity);
  }

  /** See `membershipIn`. */
  async in(entity: StoredEntity, namespaceId: string): Promise<Membership> {
    const whole = await this.of(entity);
    if (whole === NO_GROUPS) return whole;
    const known = this.#byNamespace.get(whole)?.get(namespaceId);
    if (known) return known;
    const visible = await membershipIn(this.#reader, whole, entity, namespaceId);
    const views = this.#byNamespace.get(whole) ?? new Map<string, Membership>();
    this.#byNamespace.set(whole, views.set(namespaceId, visible));
    return visible;
  }

  async #find(entity: StoredEntity): Promise<Membership> {
    // What is found goes where nobody looks any more if a group changes meanwhile.
    const known = this.#known;
    const membership = await membershipOf(this.#reader, entity);
    known.set(entity, membership);
    return membership;
  }

  applied({ keys, everything }: AppliedBatch): void {
    if (
      everything ||
      changedFolders(keys).some((folder) => isRecordOf(folder, GROUP_RECORDS) || folder === GONE_MOUNTS)
    )
      this.#known = new WeakMap();
  }
}
