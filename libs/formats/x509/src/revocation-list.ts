import { AsnConvert } from '@peculiar/asn1-schema';
import { AlgorithmIdentifier, Time } from '@peculiar/asn1-x509';
import { mapSharing, parseIsoTime } from '@coffer/kernel';
import { decimalSerial } from './bounds.ts';
import type { Certificate } from './certificate.ts';
import { bytesOfBits, derElements } from './der.ts';
import type { DerElement } from './der.ts';
import { pemBlocks } from './pem.ts';
import { isSignatureOf } from './signature-algorithms.ts';
import { X509Error } from './x509-error.ts';

/** A certificate that is no longer good. */
export interface Revocation {
  /** Decimal. */
  readonly serialNumber: string;
  readonly revokedMs: number;
}

/** Numbers of certificates that their authority has taken back (RFC 5280, section 5). */
export interface RevocationList {
  /** As `Certificate.issuerName`: it says nothing of certificates of others. */
  readonly issuerName: string;
  /** Decimal. Parsed at each access. @throws X509Error */
  readonly serialNumbers: readonly string[];
  readonly thisUpdateMs: number;
  /** When the next one is due; undefined where it does not say. */
  readonly nextUpdateMs?: number;
  /** The numbers again, with the time of each. @throws X509Error */
  revocations(): Promise<readonly Revocation[]>;
  isSignedBy(authority: Certificate): boolean;
}

const SEQUENCE = 0x30;
const INTEGER = 0x02;
const TIMES = [0x17, 0x18];
const SHORT_TIME_LENGTH = 'YYMMDDHHMMSSZ'.length;

/**
 * Reads a list in DER or PEM. It may have a million members, so they are not parsed one by one as certificates are.
 *
 * @throws X509Error
 */
export function readRevocationList(bytes: Uint8Array): RevocationList {
  return reading(() => parsed(bytes));
}

/** @throws X509Error, whatever the library throws */
function reading<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof X509Error ? error : new X509Error('malformed CRL', { cause: error });
  }
}

function parsed(bytes: Uint8Array): RevocationList {
  const text = Buffer.from(bytes.subarray(0, 64)).toString('latin1');
  const der = text.includes('-----BEGIN') ? pemBlocks(Buffer.from(bytes).toString('latin1'), 'X509 CRL')[0] : bytes;
  const [list] = derElements(der ?? new Uint8Array());
  const [signed, algorithm, signature] = list?.tag === SEQUENCE ? derElements(list.content) : [];
  if (!signed || !algorithm || !signature) throw new X509Error('expected a CRL in DER or PEM');
  // The version may be left out; it is the only number.
  const [, issuer, issued, ...rest] = derElements(signed.content).filter(({ tag }) => tag !== INTEGER);
  if (!issuer || !issued) throw new X509Error('the CRL has no issuer or no date');
  const next = rest.find(({ tag }) => TIMES.includes(tag));
  const revoked = rest.find(({ tag }) => tag === SEQUENCE);
  const members = (): readonly DerElement[] => (revoked ? derElements(revoked.content) : []);
  const bits = bytesOfBits(signature);
  const identifier = AsnConvert.parse(algorithm.whole, AlgorithmIdentifier);
  return {
    issuerName: Buffer.from(issuer.whole).toString('hex'),
    get serialNumbers() {
      return reading(() => members().map(serialNumberOf));
    },
    revocations: async () =>
      mapSharing(members(), (one) =>
        reading(() => ({ serialNumber: serialNumberOf(one), revokedMs: revokedMsOf(one) })),
      ),
    thisUpdateMs: timeOf(issued),
    ...(next && { nextUpdateMs: timeOf(next) }),
    isSignedBy: ({ publicKey, maySignLists = true }) =>
      maySignLists && isSignatureOf(signed.whole, bits, identifier, publicKey),
  };
}

const timeOf = ({ whole }: DerElement): number => AsnConvert.parse(whole, Time).getTime().getTime();

function serialNumberOf({ content }: DerElement): string {
  const [serial] = derElements(content);
  if (serial?.tag !== INTEGER || serial.content.length === 0) throw new X509Error('malformed CRL');
  return decimalSerial(Buffer.from(serial.content).toString('hex'));
}

/** In one of the two forms of RFC 5280, section 4.1.2.5. The library would take a second for a long list. */
function revokedMsOf({ content }: DerElement): number {
  const [, time] = derElements(content);
  const text = time && TIMES.includes(time.tag) ? Buffer.from(time.content).toString('latin1') : '';
  const century = text.length > SHORT_TIME_LENGTH ? '' : text < '50' ? '20' : '19';
  const ms = parseIsoTime((century + text).replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'));
  if (ms === undefined) throw new X509Error('malformed CRL');
  return ms;
}
