import { der } from '@coffer/kernel';
import { extension } from './extensions.ts';
import type { Signer } from './signed.ts';
import { algorithmOf } from './signed.ts';

const { explicit, integer, objectId, sequence, set, time } = der;

export interface CertificateParts {
  readonly serialNumber: Uint8Array;
  /** `Name`s as DER. */
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly extensions: readonly Uint8Array[];
}

/** What is signed of a certificate (RFC 5280, section 4.1). */
export const certificateContent = (parts: CertificateParts, signer: Signer): Buffer =>
  sequence(
    explicit(0, integer(2)),
    integer(parts.serialNumber),
    algorithmOf(signer),
    parts.issuer,
    sequence(time(parts.notBeforeMs), time(parts.notAfterMs)),
    parts.subject,
    parts.publicKey,
    explicit(3, sequence(...parts.extensions)),
  );

const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';

/** What is signed of a request for a certificate (RFC 2986, section 4.1). */
export const requestContent = (subject: Uint8Array, publicKey: Uint8Array, extensions: readonly Uint8Array[]): Buffer =>
  sequence(
    integer(0),
    subject,
    publicKey,
    explicit(
      0,
      ...(extensions.length === 0 ? [] : [sequence(objectId(EXTENSION_REQUEST), set(sequence(...extensions)))]),
    ),
  );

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

/** What is signed of a list of revoked certificates (RFC 5280, section 5.1). */
export function listContent(parts: ListParts, signer: Signer): Buffer {
  const revoked = parts.revoked.map(({ serialNumber, revokedMs, extensions = [] }) =>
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
