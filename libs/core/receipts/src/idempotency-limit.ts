import { tenantOf } from '@coffer/core-records';
import type { TokenEntry } from '@coffer/core-api';
import { BoundedCache } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';

/** A tenant can create tokens, so all of them together get this many times the limit of one. */
const TENANT_FACTOR = 4;
const COUNTERS_MAX = 20_000;

type Owner = Pick<TokenEntry, 'saltedId' | 'namespace'>;

interface Counter {
  readonly endMs: number;
  bytes: number;
}

/** Enforces `max_idempotency_size` in fixed windows, in the memory of the active node. */
export class IdempotencyLimit {
  readonly #bytesMax: number;
  readonly #windowMs: number;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** By salted token ID, or by tenant. */
  readonly #counters = new BoundedCache<string, Counter>(COUNTERS_MAX);

  constructor(bytesMax: number, windowMs: number, clock: Pick<Clock, 'monotonicMs'>) {
    this.#bytesMax = bytesMax;
    this.#windowMs = windowMs;
    this.#clock = clock;
  }

  /** @throws RequestError `quota-exceeded` */
  check({ saltedId, namespace }: Owner): void {
    this.#check(saltedId, this.#bytesMax, 'token');
    this.#check(tenantOf(namespace), this.#bytesMax * TENANT_FACTOR, 'tenant');
  }

  add({ saltedId, namespace }: Owner, bytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    // The root namespace is no tenant.
    for (const id of [saltedId, tenantOf(namespace)].filter(Boolean)) {
      const counter = this.#counters.get(id);
      if (counter && nowMs < counter.endMs) counter.bytes += bytes;
      else this.#counters.set(id, { endMs: nowMs + this.#windowMs, bytes });
    }
  }

  #check(id: string, bytesMax: number, noun: string): void {
    const counter = this.#counters.get(id);
    if (!counter || counter.bytes < bytesMax) return;
    const retryAfterSeconds = Math.ceil((counter.endMs - this.#clock.monotonicMs()) / 1000);
    if (retryAfterSeconds <= 0) return;
    throw new RequestError(
      'quota-exceeded',
      `the idempotency records of this ${noun} have reached ${String(bytesMax)} bytes (max_idempotency_size): ` +
        'retry later, or omit Idempotency-Key',
      { retryAfterSeconds },
    );
  }
}
