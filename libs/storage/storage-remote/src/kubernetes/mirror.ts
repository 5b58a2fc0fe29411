import { InmemBackend } from '@coffer/storage';
import type { WriteOp } from '@coffer/storage';
import type { Change } from '../node/staged.codec.ts';
import type { FedGroup } from '../remote-store.ts';
import type { StoredGroup } from './stored-group.codec.ts';

/** After all keys. */
const END = '\u{10ffff}';
/** Groups that are remembered for the feed. */
const GROUPS_MAX = 2000;

/** All values in memory, as they were after one group, and what the last groups changed. */
export class Mirror {
  readonly #values = new InmemBackend();
  #groups: FedGroup[] = [];
  #sequence: number;
  #index: number;
  #last = '';

  /** @param changes what there was when the group of this number was written */
  constructor(sequence = 0, index = 0, changes: readonly Change[] = []) {
    this.#sequence = sequence;
    this.#index = index;
    this.#put(changes);
  }

  /** Of the last group. */
  get sequence(): number {
    return this.#sequence;
  }

  get index(): number {
    return this.#index;
  }

  /** Id of the last group; '' where it is not known. */
  get last(): string {
    return this.#last;
  }

  get values(): Pick<InmemBackend, 'get' | 'list' | 'keys'> {
    return this.#values;
  }

  #put(changes: readonly Change[]): void {
    const ops = changes.map(([key, value]): WriteOp =>
      value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value },
    );
    // It takes effect at once. Keys that it refuses, no node wrote.
    this.#values.write({ ops, epoch: 1 }).catch(() => undefined);
  }

  /** Adds the next group. */
  apply({ fed, changes }: StoredGroup): void {
    this.#put(changes);
    this.#sequence++;
    this.#index = fed.first + (fed.batches?.length ?? 1) - 1;
    this.#last = fed.id;
    this.#groups.push(fed);
    if (this.#groups.length > GROUPS_MAX * 2) this.#groups = this.#groups.slice(-GROUPS_MAX);
  }

  /** Groups after an index; none if they are not remembered that far back. */
  groupsAfter(after: number): readonly FedGroup[] {
    const from = this.#groups.findLastIndex(({ first }) => first <= after + 1);
    return from === -1 ? [] : this.#groups.slice(from);
  }

  forget(upTo: number): void {
    this.#groups = this.#groups.filter(({ first, batches }) => first + (batches?.length ?? 1) - 1 > upTo);
  }

  all(): readonly Change[] {
    return this.#values.keys({ from: '', to: END }).map((key) => [key, this.#values.get(key)]);
  }
}
