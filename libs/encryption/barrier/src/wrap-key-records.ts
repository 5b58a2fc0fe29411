import { decodeUtf8Lossy } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';
import { keyFromText, keyToText } from './key-text.ts';
import { readWrapped, wrappedToJson } from './seal-config.ts';
import type { WrappedKey } from './seal-config.ts';

/** A key of `SealWrap`, as it is stored under the keyring. */
export interface WrapKeyRecord {
  /** 8 bytes in hex, by chance: it is the same key in every state that has it. */
  readonly id: string;
  /** By the key services; none where people guard the seal. */
  readonly wrapped: readonly WrappedKey[];
  /** The key itself, where no service guards it any more: what it encrypted is read all the same. */
  readonly key?: Uint8Array;
}

export const encodeWrapKeys = (records: readonly WrapKeyRecord[]): Uint8Array =>
  new TextEncoder().encode(
    JSON.stringify(
      records.map(({ id, wrapped, key }) => ({
        id,
        ...(key ? { key: keyToText(key) } : { wrapped: wrappedToJson(wrapped) }),
      })),
    ),
  );

/** @throws BarrierError `corrupt` */
export function decodeWrapKeys(stored: Uint8Array): readonly WrapKeyRecord[] {
  try {
    const records = JSON.parse(decodeUtf8Lossy(stored)) as readonly Readonly<Record<string, unknown>>[];
    return records.map(({ id, wrapped, key }) => ({
      id: String(id),
      ...(typeof key === 'string' ? { wrapped: [], key: keyFromText(key) } : { wrapped: readWrapped(wrapped) }),
    }));
  } catch {
    // The cause might quote a key.
    throw new BarrierError('corrupt', 'the seal wrap keys cannot be read');
  }
}
