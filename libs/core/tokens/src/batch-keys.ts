import { encodeJson, parseFrozen, warningOf } from '@coffer/core-records';
import type { BatchTokenFacts, ClusterPauses } from '@coffer/core-api';
import { whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise, Random } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';

export const BATCH_KEYS_RECORD = 'core/batch-token-keys';
export const KEY_ID_BYTES = 8;
const SALT_BYTES = 32;
const ISSUER_LENGTH = 8;
/** The cluster that rotates a key still issues with it until the rotation is committed. */
const IN_FLIGHT_MS = 30_000;

/** A version of the key that encrypts batch tokens. */
export interface BatchKey {
  readonly version: number;
  /** Hex. Its tokens begin with it. */
  readonly id: string;
  /** Hex. The key is derived from it and the keyring, so neither an older copy nor this record alone reveals it. */
  readonly salt: string;
  /** The cluster that generated it. Left out: the one that was initialized with this data. */
  readonly clusterId?: string;
  readonly createdMs?: number;
  /** When an operator rotated it. Tokens of a later date are invalid. */
  readonly rotatedMs?: number;
  /** The `issuer` of the cluster that did. */
  readonly rotatedBy?: string;
}

/** The newest first. */
export type BatchKeyring = readonly [BatchKey, ...BatchKey[]];

/** The keyring until a key is added. */
const INITIAL: BatchKeyring = [{ version: 1, id: '', salt: '' }];

const parseKeys = (bytes: Uint8Array): BatchKeyring => (parseFrozen(bytes) as { keys: BatchKeyring }).keys;

export interface BatchKeyDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** Of the data. */
  readonly clusterId: () => string;
  /** See `PartContext.raftClusterId`. */
  readonly raftClusterId: () => string | undefined;
  readonly effects?: ClusterPauses | undefined;
}

/**
 * A cluster accepts all keys in its data, but issues only with a key that it generated itself. So the tokens of a
 * promoted or restored copy are valid only where its writes are replicated to.
 */
export class BatchKeys {
  readonly #deps: BatchKeyDeps;

  constructor(deps: BatchKeyDeps) {
    this.#deps = deps;
  }

  /** Whether the tokens that are issued now end with a pause. */
  get isTemporary(): boolean {
    return warningOf(this.#deps, 'issuance') !== undefined;
  }

  /** A drill counts as another cluster, so that a former primary does not return to its old key afterwards. */
  get #ownId(): string {
    const { raftClusterId, clusterId } = this.#deps;
    return (raftClusterId() ?? clusterId()) + (this.isTemporary ? '/drill' : '');
  }

  /** Names this cluster in its tokens. */
  get issuer(): string {
    return this.#ownId.slice(0, ISSUER_LENGTH);
  }

  /** A performance secondary issues for the cluster whose key it uses, which covers a rotation that is in flight. */
  issuerIn({ epoch }: Transaction, { clusterId = this.#deps.clusterId() }: BatchKey): string {
    return epoch === undefined ? clusterId.slice(0, ISSUER_LENGTH) : this.issuer;
  }

  read(reader: Pick<Transaction, 'getParsed'>): MaybePromise<BatchKeyring> {
    const stored = reader.getParsed(BATCH_KEYS_RECORD, parseKeys);
    return whenReady(stored, (keys) => keys ?? INITIAL);
  }

  /** The key to issue with. Adds one if the newest is another cluster's. */
  async current(tx: Transaction): Promise<BatchKey> {
    const keys = await this.read(tx);
    // A performance secondary cannot add one, and its tokens must be valid on the primary.
    if (tx.epoch === undefined) return keys[0];
    const isOwn = (keys[0].clusterId ?? this.#deps.clusterId()) === this.#ownId;
    // Older keys get no `rotatedMs`: the clock of the cluster that issued with them may be ahead.
    return isOwn ? keys[0] : this.#add(tx, keys[0].version + 1, keys);
  }

  /** Adds a key. Older ones stay valid for the tokens that were issued until now. */
  async rotate(tx: Transaction): Promise<void> {
    const keys = await this.read(tx);
    const rotated = keys.map((key) => ({ rotatedMs: this.#deps.clock.nowMs(), rotatedBy: this.issuer, ...key }));
    this.#add(tx, keys[0].version + 1, rotated);
  }

  /** Deletes all keys but the newest. @returns how many */
  async retire(tx: Transaction): Promise<number> {
    const [newest, ...older] = await this.read(tx);
    if (older.length > 0) tx.put(BATCH_KEYS_RECORD, encodeJson({ keys: [newest] }));
    return older.length;
  }

  #add(tx: Transaction, version: number, older: readonly BatchKey[]): BatchKey {
    const { random, clock } = this.#deps;
    const hex = (length: number): string => Buffer.from(random.bytes(length)).toString('hex');
    const key = {
      version,
      id: hex(KEY_ID_BYTES),
      salt: hex(SALT_BYTES),
      clusterId: this.#ownId,
      createdMs: clock.nowMs(),
    };
    tx.put(BATCH_KEYS_RECORD, encodeJson({ keys: [key, ...older] }));
    return key;
  }
}

/** Whether a token's key was retired, or rotated before the token was issued. False if its key is unknown. */
export function hasInvalidKey(keys: BatchKeyring, { keyVersion, createdMs, issuer }: BatchTokenFacts): boolean {
  if (keyVersion === undefined) return false;
  const key = keys.find(({ version }) => version === keyVersion);
  return !key || createdMs > (key.rotatedMs ?? Infinity) + (issuer === key.rotatedBy ? IN_FLIGHT_MS : 0);
}
