import type { NamespaceRef } from '@coffer/sdk';

/**
 * The tenant that shared limits count a namespace for: the path of its top-level namespace, '' for the root. Only the
 * root creates tenants, while a tenant can create any number of namespaces.
 */
export const tenantOf = ({ path }: Pick<NamespaceRef, 'path'>): string => path.slice(0, path.indexOf('/') + 1);

/** A bounded map that all tenants share. When full, it evicts the oldest entry of the largest tenant. */
export class TenantCache<V> {
  /** Each in the order in which its entries were set. */
  readonly #tenants = new Map<string, Map<string, V>>();
  readonly #countMax: number;
  readonly #evicted: ((value: V) => void) | undefined;
  #count = 0;

  /** @param evicted called with each value that is evicted or cleared */
  constructor(countMax: number, evicted?: (value: V) => void) {
    this.#countMax = countMax;
    this.#evicted = evicted;
  }

  get(tenant: string, key: string): V | undefined {
    return this.#tenants.get(tenant)?.get(key);
  }

  set(tenant: string, key: string, value: V): void {
    this.delete(tenant, key);
    if (this.#count >= this.#countMax) this.#evict(tenant);
    this.#tenants.set(tenant, (this.#tenants.get(tenant) ?? new Map<string, V>()).set(key, value));
    this.#count++;
  }

  delete(tenant: string, key: string): void {
    const own = this.#tenants.get(tenant);
    if (!own?.delete(key)) return;
    this.#count--;
    if (own.size === 0) this.#tenants.delete(tenant);
  }

  clear(): void {
    for (const own of this.#tenants.values()) for (const value of own.values()) this.#evicted?.(value);
    this.#tenants.clear();
    this.#count = 0;
  }

  /** @param adding loses a tie */
  #evict(adding: string): void {
    let largest = adding;
    for (const [tenant, { size }] of this.#tenants)
      if (size > (this.#tenants.get(largest)?.size ?? 0)) largest = tenant;
    const [oldest] = this.#tenants.get(largest) ?? [];
    if (!oldest) return;
    this.delete(largest, oldest[0]);
    this.#evicted?.(oldest[1]);
  }
}
