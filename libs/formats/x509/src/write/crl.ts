import { der, mapSharing } from '@coffer/kernel';
import { extension } from './extensions.ts';
import type { AnySigner } from './signed.ts';
import { algorithmOf } from './signed.ts';

const { explicit, integer, sequence, time } = der;

export interface ListMember {
  readonly serialNumber: Uint8Array;
  readonly revokedMs: number;
  /** As DER. */
  readonly extensions?: readonly Uint8Array[];
}

export interface ListParts {
  readonly issuer: Uint8Array;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  readonly number: number;
  /** Of the whole list that this one adds to. */
  readonly baseNumber?: number;
  readonly revoked: readonly ListMember[];
  /** Of the signer. */
  readonly authorityKeyId: Uint8Array;
  /** Further ones, as DER. */
  readonly extensions?: readonly Uint8Array[];
}

/**
 * The signed part of a CRL (RFC 5280, section 5.1). `X509CrlGenerator` compares each entry with all earlier ones, which
 * rules out large CRLs, and writes an empty `crlEntryExtensions`, which the RFC forbids.
 */
export async function tbsCertList(parts: ListParts, signer: AnySigner): Promise<Buffer> {
  const revoked = await mapSharing(parts.revoked, ({ serialNumber, revokedMs, extensions = [] }) =>
    sequence(integer(serialNumber), time(revokedMs), ...(extensions.length === 0 ? [] : [sequence(...extensions)])),
  );
  return sequence(
    integer(1),
    algorithmOf(signer),
    parts.issuer,
    time(parts.thisUpdateMs),
    time(parts.nextUpdateMs),
    ...(revoked.length === 0 ? [] : [sequence(Buffer.concat(revoked))]),
    explicit(
      0,
      sequence(
        parts.authorityKeyId,
        extension('2.5.29.20', false, integer(parts.number)),
        ...(parts.baseNumber === undefined ? [] : [extension('2.5.29.27', true, integer(parts.baseNumber))]),
        ...(parts.extensions ?? []),
      ),
    ),
  );
}
