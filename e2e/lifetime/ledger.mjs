/**
 * What a site has acknowledged. It shares no code with the product.
 *
 * @typedef {object} Entry
 * @property {string} kind
 * @property {string} namespace empty for the root namespace
 * @property {string} name
 * @property {unknown} value what a check must observe
 * @property {object} [handle] what a client needs to observe it, such as a token
 * @property {boolean} [isConfirmed] acknowledged under `strict`, so it survives a disaster
 * @property {boolean} [isExternal] the value is in PostgreSQL, which is never rolled back
 */

export const VALID = 'valid';
export const WITHDRAWN = 'withdrawn';

/** @param {Pick<Entry, 'kind' | 'namespace' | 'name'>} entry */
export const idOf = ({ kind, namespace, name }) => `${kind} ${namespace || 'root'}/${name}`;

export class Ledger {
  #entries = new Map();

  /** @param {Entry[]} entries of two with the same ID, the later one counts */
  constructor(entries = []) {
    for (const entry of entries) this.record(entry);
  }

  /** @param {Entry} entry */
  record(entry) {
    this.#entries.set(idOf(entry), Object.freeze(entry));
  }

  /** @returns {Entry | undefined} the current state of the same object */
  get(entry) {
    return this.#entries.get(idOf(entry));
  }

  /** @param {Partial<Entry>} where @returns {Entry[]} oldest first */
  all(where = {}) {
    return [...this.#entries.values()].filter((entry) =>
      Object.entries(where).every(([key, value]) => entry[key] === value),
    );
  }

  copy() {
    return new Ledger(this.all());
  }

  /** @param {Ledger} snapshot @returns {Ledger} what holds after its restore */
  afterRestore(snapshot) {
    return new Ledger([...snapshot.all(), ...this.all({ isExternal: true, value: WITHDRAWN })]);
  }

  /**
   * @param {Ledger} replica what the secondary had when the link was cut
   * @returns {{ledger: Ledger, lost: Entry[]}} what holds after its promotion, and what a report must account for
   */
  afterDisaster(replica) {
    const changed = this.all().filter((entry) => entry.value !== replica.get(entry)?.value);
    return {
      ledger: new Ledger([...this.afterRestore(replica).all(), ...changed.filter(({ isConfirmed }) => isConfirmed)]),
      lost: changed.filter(({ isConfirmed }) => !isConfirmed),
    };
  }

  /** The state in a backup. A restore does not wait for a secondary, so nothing that it brings back is confirmed. */
  backup() {
    return new Ledger(this.all().map((entry) => ({ ...entry, isConfirmed: false })));
  }
}
