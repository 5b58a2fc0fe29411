import type { NodeAddress } from '@coffer/storage';
import type { FoundLock, LockHolder, LockRecord } from '../remote-store.ts';
import { parseStored } from './feed.codec.ts';
import { storedCount } from './stored-count.ts';

/**
 * How long a holder is believed after its last sign of life, by default and at least, in milliseconds. Each node
 * measures it by its own steady clock from when it saw the sign: no clock is compared with another's. A holder states
 * its lease in the lock's record, so that nodes with other settings wait for as long.
 */
export const LEASE_MS = 2000;
/** Of holders whose record does not say, or says what cannot be: no version had a longer one without saying so. */
const FORMER_LEASE_MS = 3000;
/** No setting gives a longer one. A record that says so would keep the cluster without an active node. */
const LEASE_MS_MAX = 60_000;
const TEXT_LENGTH_MAX = 512;

/** The fields of a lock's record, as a database returns them. */
export interface RawLock {
  readonly epoch: unknown;
  readonly beat: unknown;
  /** JSON, parsed: a `LockHolder`, or `{release}`; null or undefined: given back without a proof. */
  readonly holder: unknown;
}

/**
 * Reads the record of an election. Nothing in it is trusted: what cannot be is named in `faults` and replaced, such
 * that the next holder can take it.
 *
 * @param mark what a write compares with
 */
export function readLock(raw: RawLock, mark: string): FoundLock {
  const faults: string[] = [];
  const count = (name: 'epoch' | 'beat'): number => {
    const value = storedCount(raw[name]);
    if (value === undefined) faults.push(name);
    return value ?? 0;
  };
  const counts = { epoch: count('epoch'), beat: count('beat') };
  const { release } = (raw.holder ?? {}) as Readonly<Record<string, unknown>>;
  const rest = isShort(release) ? { holder: undefined, release } : { holder: readHolder(raw.holder, faults) };
  return { record: { ...counts, ...rest }, mark, faults };
}

/** The whole record as JSON, for databases that keep it in one value. */
export function encodeLock(record: LockRecord): string {
  const { epoch, beat } = record;
  return JSON.stringify({ epoch, beat, holder: storedHolder(record) ?? null });
}

/** Reads what `encodeLock` wrote, as `readLock` does. The holder may live even where its record cannot be read. */
export function decodeLock(bytes: Uint8Array, mark: string): FoundLock {
  const { epoch, beat, holder = {} } = (parseStored(bytes) ?? {}) as Partial<RawLock>;
  return readLock({ epoch, beat, holder }, mark);
}

/** What `readLock` reads as `holder`. */
export function storedHolder({ holder, release }: LockRecord): LockHolder | { readonly release: string } | undefined {
  return holder ?? (release === undefined ? undefined : { release });
}

/** A holder that cannot be read may live all the same: it is waited for, and nobody is sent to it. */
function readHolder(raw: unknown, faults: string[]): LockHolder | undefined {
  if (raw === null || raw === undefined) return undefined;
  const { session, address, leaseMs } = raw as Readonly<Record<string, unknown>>;
  const known = readAddress(address);
  if (!isShort(session) || known === undefined) faults.push('holder');
  return {
    session: isShort(session) ? session : '',
    ...(known === undefined ? {} : { address: known }),
    leaseMs: readLease(leaseMs, faults),
  };
}

function readLease(raw: unknown, faults: string[]): number {
  if (raw === undefined) return FORMER_LEASE_MS;
  if (typeof raw === 'number' && raw >= LEASE_MS && raw <= LEASE_MS_MAX) return raw;
  faults.push('leaseMs');
  return FORMER_LEASE_MS;
}

function readAddress(raw: unknown): NodeAddress | undefined {
  const { nodeId, apiAddress, clusterAddress } = (raw ?? {}) as Readonly<Record<string, unknown>>;
  return isShort(nodeId) && isShort(apiAddress) && isShort(clusterAddress)
    ? { nodeId, apiAddress, clusterAddress }
    : undefined;
}

function isShort(value: unknown): value is string {
  return typeof value === 'string' && value.length <= TEXT_LENGTH_MAX;
}
