import type { Clock } from '@coffer/kernel';
import type { SpaceShortage } from '@coffer/storage';

/** Shares of the reserve that are left. Above the first nothing is counted; below the second tenants get nothing. */
const RATIONED_BELOW = 3 / 4;
const ROOT_ONLY_BELOW = 1 / 2;
const PERIOD_MS = 3_600_000;
/** In each period. A group is a tenant, or one mount of the root namespace. */
const CLIENT_BYTES = 64 << 10;
const GROUP_BYTES = 1 << 20;

export interface ReserveClient {
  /** See `tenantOf`. */
  readonly tenant: string;
  readonly mount: string;
  /** An entity, a token or an address. */
  readonly id: string;
}

/** Rations the disk reserve, so that a client who logs in again and again cannot use it up, or lock an operator out. */
export class ReserveAllowance {
  readonly #clock: Clock;
  /** Only what is granted is recorded, so the allowances bound its size. */
  readonly #taken = new Map<string, number>();
  #untilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @returns whether the client may add so many bytes */
  take({ reserveLeft }: SpaceShortage, { tenant, mount, id }: ReserveClient, bytes: number): boolean {
    if (reserveLeft >= RATIONED_BELOW) return true;
    if (reserveLeft < ROOT_ONLY_BELOW && tenant !== '') return false;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#untilMs) {
      this.#taken.clear();
      this.#untilMs = nowMs + PERIOD_MS;
    }
    const group = tenant || mount;
    const client = `${group}\n${id}`;
    const ofGroup = (this.#taken.get(group) ?? 0) + bytes;
    const ofClient = (this.#taken.get(client) ?? 0) + bytes;
    if (ofGroup > GROUP_BYTES || ofClient > CLIENT_BYTES) return false;
    this.#taken.set(group, ofGroup).set(client, ofClient);
    return true;
  }
}
