/** The TTL of CoreDNS in a default cluster. */
const TTL_MS = 30_000;

/** The worst case of a cluster's DNS cache: each record was cached just before it changed. */
export class DnsCache {
  /** @type {Map<string, {address: string, isStale?: true}>} */
  #records = new Map();
  #onExpiry;
  /** Names that keep their address, however long a test takes. @type {Set<string>} */
  pinned = new Set();

  /** @param {() => void} onExpiry called when a stale record has expired */
  constructor(onExpiry) {
    this.#onExpiry = onExpiry;
  }

  /** @param {Map<string, string>} current addresses by name @returns {[name: string, address: string][]} what pods see */
  resolve(current) {
    for (const [name, record] of this.#records) {
      if (record.isStale || this.pinned.has(name) || record.address === current.get(name)) continue;
      record.isStale = true;
      setTimeout(() => {
        this.#records.delete(name);
        this.#onExpiry();
      }, TTL_MS).unref();
    }
    for (const [name, address] of current) if (!this.#records.has(name)) this.#records.set(name, { address });
    return [...this.#records].map(([name, { address }]) => [name, address]);
  }
}
