import { der } from '@coffer/x509';
import { USAGE, encrypt } from './encryption.ts';
import type { Key } from './encryption.ts';
import { AP_REQUEST, KERBEROS, SPNEGO } from './negotiate-token.ts';

/** A ticket for a service, and the key that the client shares with it. */
export interface Credential {
  readonly realm: string;
  readonly parts: readonly string[];
  readonly key: Key;
  /** As the realm gave it: with its tag. */
  readonly ticket: Uint8Array;
}

/** The kind of a name that says nothing of what it stands for (RFC 4120, 6.2). */
const PRINCIPAL = 1;
/** What a checksum of GSS-API holds where nothing is bound and nothing wished for (RFC 4121, 4.1.1). */
const GSS_CHECKSUM = { type: 0x8003, content: Buffer.concat([Buffer.of(16, 0, 0, 0), Buffer.alloc(20)]) };

/** A sequence whose members are numbered; undefined ones are left out. */
export const numbered = (...members: readonly (Buffer | undefined)[]): Buffer =>
  der.sequence(...members.flatMap((member, number) => (member ? [der.explicit(number, member)] : [])));

export const nameOf = (parts: readonly string[]): Buffer =>
  numbered(der.integer(PRINCIPAL), der.sequence(...parts.map(der.generalText)));

export const sealedPart = (key: Key, usage: number, content: Uint8Array, version?: number): Buffer =>
  numbered(
    der.integer(key.type),
    version === undefined ? undefined : der.integer(version),
    der.octets(encrypt(key, usage, content)),
  );

/** What a client sends with its ticket: the header `Authorization` (RFC 4559). @param microseconds of the time */
export function negotiateHeader(credential: Credential, nowMs: number, microseconds: number): string {
  const { realm, parts, key, ticket } = credential;
  const checksum = numbered(der.integer(GSS_CHECKSUM.type), der.octets(GSS_CHECKSUM.content));
  const authenticator = der.application(
    2,
    numbered(
      der.integer(5),
      der.generalText(realm),
      nameOf(parts),
      checksum,
      der.integer(microseconds),
      der.generalizedTime(nowMs),
    ),
  );
  const request = der.application(
    14,
    numbered(
      der.integer(5),
      der.integer(14),
      der.bits(Buffer.alloc(4)),
      Buffer.from(ticket),
      sealedPart(key, USAGE.authenticator, authenticator),
    ),
  );
  const token = der.application(0, KERBEROS, AP_REQUEST, request);
  const first = numbered(der.sequence(KERBEROS), undefined, der.octets(token));
  return `Negotiate ${der.application(0, SPNEGO, der.explicit(0, first)).toString('base64')}`;
}
