/** A host has a longer name nowhere (RFC 1035, section 2.3.4). */
const LONGEST = 253;

/** Domains that many hosts are compared with, case included. */
export class DomainSet {
  readonly #names: ReadonlySet<string>;

  constructor(names: readonly string[]) {
    this.#names = new Set(names);
  }

  has(host: string): boolean {
    return this.#names.has(host);
  }

  /** Whether the host lies below one of them. */
  hold(host: string): boolean {
    let dot = host.indexOf('.', host.length - LONGEST - 1);
    for (; dot !== -1; dot = host.indexOf('.', dot + 1)) if (this.#names.has(host.slice(dot + 1))) return true;
    return false;
  }
}
