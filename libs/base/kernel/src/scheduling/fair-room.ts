import { clientNetwork } from '../network/client-network.ts';

/** What one holder has of a `FairRoom`. */
export interface Place {
  /** The address, or the network of IPv6, that it counts for. */
  readonly household: string;
  /** Takes more of the room, or gives some back. Where it is too much, somebody gives way, maybe this very holder. */
  take(amount: number): void;
  /** Work for the holder has begun: it is not asked to give way until `wait`. */
  work(): void;
  /** The holder is waited for: it may be asked to give way, after all of its address that have waited for longer. */
  wait(): void;
  /** The holder has proved who it is: it gives way only where strangers have no more than their part. */
  trust(): void;
  /** Gives back what it took; does nothing the second time. */
  leave(): void;
}

/** The holders of one address. */
interface Household {
  readonly address: string;
  used: number;
  count: number;
  /** Those that may be asked to give way, the one that has waited longest first. */
  readonly strangers: Line;
  readonly trusted: Line;
}

/**
 * One of so many parts of the room is the strangers': each client is one at first, and must get in to show who it is.
 */
const PARTS = 4;

/**
 * Something bounded (connections, memory) that clients share. Nobody is refused because it is full: the holder gives
 * way that has been waited for longest, of the address that has the most. So a flood turns out its own, and others get
 * in. Strangers give way first, down to their part of the room.
 */
export class FairRoom {
  readonly #max: number;
  readonly #households = new Map<string, Household>();
  #used = 0;
  #usedByTrusted = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get used(): number {
    return this.#used;
  }

  /**
   * @param address whose share it counts for
   * @param giveWay called at most once, from within any holder's `take`; the place is left by then
   */
  enter(address: string, giveWay: () => void): Place {
    const household = this.#householdOf(clientNetwork(address));
    household.count += 1;
    return new HeldPlace(household, giveWay, {
      took: (amount, trusted) => this.#took(household, amount, trusted),
      trusted: (amount) => void (this.#usedByTrusted += amount),
      left: (amount, trusted) => this.#left(household, amount, trusted),
    });
  }

  #householdOf(address: string): Household {
    let household = this.#households.get(address);
    if (!household) {
      household = { address, used: 0, count: 0, strangers: new Line(), trusted: new Line() };
      this.#households.set(address, household);
    }
    return household;
  }

  #took(household: Household, amount: number, trusted: boolean): void {
    household.used += amount;
    this.#used += amount;
    if (trusted) this.#usedByTrusted += amount;
    while (this.#used > this.#max) {
      const place = this.#foremost();
      if (!place) return;
      place.leave();
      place.giveWay();
    }
  }

  #left(household: Household, amount: number, trusted: boolean): void {
    household.used -= amount;
    this.#used -= amount;
    if (trusted) this.#usedByTrusted -= amount;
    household.count -= 1;
    if (household.count === 0) this.#households.delete(household.address);
  }

  /** Undefined: work has begun for all of them. */
  #foremost(): HeldPlace | undefined {
    const usedByStrangers = this.#used - this.#usedByTrusted;
    if (usedByStrangers * PARTS <= this.#max) return this.#foremostOf('trusted') ?? this.#foremostOf('strangers');
    return this.#foremostOf('strangers') ?? this.#foremostOf('trusted');
  }

  #foremostOf(kind: 'strangers' | 'trusted'): HeldPlace | undefined {
    let most: Household | undefined;
    for (const household of this.#households.values())
      if (household[kind].first && household.used > (most?.used ?? 0)) most = household;
    return most?.[kind].first;
  }
}

/**
 * Places in the order in which they came. Not a `Set`: to delete from it and add again at each request leaves a dead
 * entry each time, which every later look for that place walks through until the set is built anew.
 */
class Line {
  first: HeldPlace | undefined;
  #last: HeldPlace | undefined;

  append(place: HeldPlace): void {
    place.line = this;
    place.before = this.#last;
    if (this.#last) this.#last.behind = place;
    else this.first = place;
    this.#last = place;
  }

  remove(place: HeldPlace): void {
    const { before, behind } = place;
    if (before) before.behind = behind;
    else this.first = behind;
    if (behind) behind.before = before;
    else this.#last = before;
    place.line = undefined;
    place.before = undefined;
    place.behind = undefined;
  }
}

interface Accounts {
  readonly took: (amount: number, trusted: boolean) => void;
  /** What a stranger has is a trusted holder's from now on. */
  readonly trusted: (amount: number) => void;
  readonly left: (amount: number, trusted: boolean) => void;
}

class HeldPlace implements Place {
  readonly giveWay: () => void;
  readonly household: string;
  /** Where it waits; undefined while it is worked for. */
  line: Line | undefined;
  before: HeldPlace | undefined;
  behind: HeldPlace | undefined;
  readonly #household: Household;
  readonly #accounts: Accounts;
  #trusted = false;
  #amount = 0;
  #gone = false;

  constructor(household: Household, giveWay: () => void, accounts: Accounts) {
    this.household = household.address;
    this.#household = household;
    this.giveWay = giveWay;
    this.#accounts = accounts;
    this.wait();
  }

  take(amount: number): void {
    if (this.#gone) return;
    this.#amount += amount;
    this.#accounts.took(amount, this.#trusted);
  }

  work(): void {
    this.line?.remove(this);
  }

  wait(): void {
    this.line?.remove(this);
    if (!this.#gone) (this.#trusted ? this.#household.trusted : this.#household.strangers).append(this);
  }

  trust(): void {
    if (this.#gone || this.#trusted) return;
    this.#trusted = true;
    this.#accounts.trusted(this.#amount);
    if (this.line) this.wait();
  }

  leave(): void {
    if (this.#gone) return;
    this.#gone = true;
    this.line?.remove(this);
    this.#accounts.left(this.#amount, this.#trusted);
  }
}

/** What a piece of a body takes in memory at least, in bytes. */
const PIECE_BYTES_MIN = 256;

/** What a piece of a body counts for, however few bytes it brings. */
export const heldBytes = (piece: Uint8Array): number => Math.max(piece.length, PIECE_BYTES_MIN);
