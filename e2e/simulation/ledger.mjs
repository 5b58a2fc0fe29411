/**
 * What a site has acknowledged. It shares no code with the product.
 *
 * @typedef {object} Entry Each kind adds its own members.
 * @property {string} kind
 * @property {string} namespace empty for the root namespace
 * @property {string} name
 * @property {Status} [status] of a credential that a client holds
 * @property {boolean} [isReported] a report or an exit code has vouched for its end
 * @property {string} [lostTo] the disturbance after which Coffer may have lost track of it
 *
 * @typedef {'valid' | 'ending' | 'ended' | 'unknown'} Status
 */

export const VALID = 'valid';
/** It ends in the background, so it must fail once the cluster has had time. */
export const ENDING = 'ending';
export const ENDED = 'ended';
/** It may work or not. */
export const UNKNOWN = 'unknown';

/** @param {Pick<Entry, 'kind' | 'namespace' | 'name'>} entry */
export const idOf = ({ kind, namespace, name }) => `${kind} ${namespace || 'root'}/${name}`;

export class Ledger {
  #entries = new Map();
  #changed = new Set();

  /** @param {Entry[]} entries of two with the same ID, the later one counts */
  constructor(entries = []) {
    for (const entry of entries) this.#entries.set(idOf(entry), Object.freeze(entry));
  }

  /** @param {Entry} entry */
  record(entry) {
    this.#entries.set(idOf(entry), Object.freeze(entry));
    this.#changed.add(idOf(entry));
    return entry;
  }

  /** @returns {Entry | undefined} the current state of the same object */
  get(entry) {
    return this.#entries.get(idOf(entry));
  }

  /** @param {Partial<Entry>} where @returns {Entry[]} oldest first */
  all(where = {}) {
    const wanted = Object.entries(where);
    return [...this.#entries.values()].filter((entry) => wanted.every(([key, value]) => entry[key] === value));
  }

  /** @returns {Entry[]} those that were recorded since the last call */
  takeChanged() {
    const changed = [...this.#changed].map((id) => this.#entries.get(id));
    this.#changed.clear();
    return changed;
  }

  copy() {
    return new Ledger(this.all());
  }

  /**
   * @param {Ledger} former the state to which the site went back
   * @param {(now: Entry, before: Entry | undefined) => Entry | undefined} merge decides for each entry that has changed
   * @returns {Ledger}
   */
  rolledBackTo(former, merge) {
    const merged = this.all().map((now) => (former.get(now) === now ? now : merge(now, former.get(now))));
    return new Ledger(merged.filter((entry) => entry !== undefined));
  }
}

/** What a restore does to a credential: a revocation stays, and one that is newer than the snapshot may be gone. */
export const keepRevocation = (now, before) => (before || now.status === ENDED ? now : inDoubt(now));

/** What a disaster does to a credential that the secondary may not know as it is. */
export const inDoubt = (now) => ({ ...now, status: UNKNOWN });
