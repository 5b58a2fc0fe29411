import type { AccountUse } from '@coffer/sdk';

/** A record that uses an account in another system. */
export interface Holder {
  /** Its storage key within its mount. */
  readonly key: string;
  readonly use: AccountUse;
}

const qualifiersOf = ({ qualifier = [] }: AccountUse): readonly string[] => [qualifier].flat();

/** Whether two uses are of one account. */
export function isSameAccount(one: AccountUse, other: AccountUse): boolean {
  const [own, others] = [qualifiersOf(one), qualifiersOf(other)];
  const areDistinct = own.length > 0 && others.length > 0 && !own.some((qualifier) => others.includes(qualifier));
  return !areDistinct && one.ids.some((id) => other.ids.includes(id));
}

/** Whether a rotation by one of two uses would lock the other out. */
export function isConflict(one: AccountUse, other: AccountUse): boolean {
  return (one.isRotated || other.isRotated) && isSameAccount(one, other);
}

/** Holders, indexed by the IDs of their accounts. */
export class HolderSet {
  readonly #byId = new Map<string, Holder[]>();

  add(holder: Holder): void {
    for (const id of holder.use.ids) this.#byId.set(id, [...(this.#byId.get(id) ?? []), holder]);
  }

  delete(holder: Holder): void {
    for (const id of holder.use.ids) {
      const others = this.#byId.get(id)?.filter((other) => other !== holder) ?? [];
      if (others.length > 0) this.#byId.set(id, others);
      else this.#byId.delete(id);
    }
  }

  /** Returns the holders that are in conflict with a use, including its own. */
  conflictsWith(use: AccountUse): readonly Holder[] {
    const candidates = new Set(use.ids.flatMap((id) => this.#byId.get(id) ?? []));
    return [...candidates].filter((holder) => isConflict(use, holder.use));
  }
}
