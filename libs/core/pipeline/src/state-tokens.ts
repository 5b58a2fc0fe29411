import { KeyedHash, equalInConstantTime } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';

const FORM = /^v1:([^:]{1,128}):(\d{1,15}):(\d{1,15})$/;
const HEADER_LENGTH_MAX = 2048;

/** How far a state reaches. Each site has its own Raft index, so other sites compare the WAL number. */
export interface StatePosition {
  /** In the store of the primary. */
  readonly index: number;
  readonly wal: number;
}

/**
 * Values of `X-Vault-Index`: how far a write has brought the store, for reads that must see it. Base64 of
 * `v1:<cluster id>:<index>:<WAL>:<hex of HMAC-SHA-256 over what is before it>`, as Vault's Go client takes it apart
 * to keep the newest of several. The key is the cluster's: an index that was made up, or is of another cluster, is told
 * from one that this cluster gave.
 */
export class StateTokens {
  readonly #hmac: KeyedHash;
  readonly #clusterId: () => string;
  readonly #ownClusterId: () => string | undefined;
  readonly #positionAt: ((index: number) => StatePosition) | undefined;
  /** Writes of one group share an index. */
  #latest: (StatePosition & { readonly text: string }) | undefined;

  /** @param ownClusterId the id that the cluster was initialised with: a restore brings the id and key of another */
  constructor(
    key: Uint8Array,
    clusterId: () => string,
    ownClusterId: () => string | undefined = clusterId,
    positionAt?: (index: number) => StatePosition,
  ) {
    this.#positionAt = positionAt;
    this.#ownClusterId = ownClusterId;
    this.#hmac = new KeyedHash(key);
    this.#clusterId = clusterId;
  }

  issue(applied: number): string {
    const { index, wal } = this.#positionAt?.(applied) ?? { index: applied, wal: applied };
    if (this.#latest?.index === index && this.#latest.wal === wal) return this.#latest.text;
    const state = `v1:${this.#clusterId()}:${String(index)}:${String(wal)}`;
    const text = Buffer.from(`${state}:${this.#hmac.hex(state)}`).toString('base64');
    this.#latest = { index, wal, text };
    return text;
  }

  /**
   * @returns Infinity for a value from before a restore, which no state here can be compared with
   * @throws RequestError `bad-request` for what this cluster did not issue
   */
  indexOf(header: string, part: keyof StatePosition = 'index'): number {
    if (header.length > HEADER_LENGTH_MAX) throw malformed();
    // A repeated header requires each of its states.
    return Math.max(...header.split(',').map((text) => this.#verifiedIndex(text.trim(), part)));
  }

  #verifiedIndex(text: string, part: keyof StatePosition): number {
    const whole = Buffer.from(text, 'base64').toString('latin1');
    const end = whole.lastIndexOf(':');
    const state = whole.slice(0, Math.max(end, 0));
    const [, clusterId, index, wal] = FORM.exec(state) ?? [];
    if (index === undefined) throw malformed();
    // Its key is gone, so it cannot be verified. It gets its sender nothing but the newest state.
    if (clusterId !== this.#clusterId() && clusterId === this.#ownClusterId()) return Infinity;
    if (clusterId !== this.#clusterId() || !equalInConstantTime(whole.slice(end + 1), this.#hmac.hex(state)))
      throw badRequest('X-Vault-Index: the value was not issued by this cluster');
    return Number(part === 'wal' ? wal : index);
  }
}

function malformed(): Error {
  return badRequest('X-Vault-Index: expected a value from the response to a write');
}
