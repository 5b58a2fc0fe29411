import { collection } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';

/** A certificate that was given out. By its number as `0a-1b`. */
export interface StoredCertificate {
  /** DER as base64. */
  readonly certificate: string;
  readonly issuerId: string;
  /** In wall-clock milliseconds. */
  readonly notAfterMs: number;
  /** 0: it is good. */
  readonly revokedMs: number;
  /** Of those that were ordered by ACME. */
  readonly acme?: CertificateOrder;
}

/** By whom a certificate was ordered. */
export interface CertificateOrder {
  readonly accountId: string;
  readonly orderId: string;
  /** The order whose certificate takes its place. */
  readonly replacedBy?: string;
}

export const certificates = collection<StoredCertificate>('cert/');
/** Those that were taken back, by issuer and number: lists are made of them. */
export const revocations = collection<Revocation>('revoked/');

/** Times in wall-clock milliseconds. */
interface Revocation {
  readonly revokedMs: number;
  readonly notAfterMs: number;
}

/** @param ids of the issuers of one authority */
export async function findRevocation(
  view: ReadableView,
  ids: readonly string[],
  key: string,
): Promise<Revocation | undefined> {
  for (const id of ids) {
    const found = await revocations.get(view, `${id}/${key}`);
    if (found) return found;
  }
  return undefined;
}

/** Those that are good, in the order in which they end. */
export const ends = collection<Readonly<Record<string, never>>>('end/');

/** In seconds since 1970, with as many digits as the year 9999 has. */
export const endText = (ms: number): string => String(Math.max(0, Math.floor(ms / 1000))).padStart(12, '0');
const endName = (key: string, { notAfterMs }: Pick<StoredCertificate, 'notAfterMs'>): string =>
  `${endText(notAfterMs)}.${key}`;
/** The key of the certificate that a name of `ends` stands for. */
export const keyOfEnd = (name: string): string => name.slice(name.indexOf('.') + 1);

/** Keeps a certificate that is good. @param key of its number, as `toSerialKey` makes it */
export function keepCertificate(view: StorageView, key: string, stored: StoredCertificate): void {
  certificates.put(view, key, stored);
  ends.put(view, endName(key, stored), {});
}

/** Notes that a certificate is no longer good. */
export function markRevoked(view: StorageView, key: string, stored: StoredCertificate, revokedMs: number): void {
  certificates.put(view, key, { ...stored, revokedMs });
  revocations.put(view, `${stored.issuerId}/${key}`, { revokedMs, notAfterMs: stored.notAfterMs });
  ends.delete(view, endName(key, stored));
}

export function forgetCertificate(view: StorageView, key: string, stored: StoredCertificate): void {
  certificates.delete(view, key);
  ends.delete(view, endName(key, stored));
}

/** Puts one that is there into the order, for those that were kept before there was any. */
export function noteEnd(view: StorageView, key: string, stored: StoredCertificate): void {
  if (stored.revokedMs === 0) ends.put(view, endName(key, stored), {});
}

/**
 * The keys of certificates that are good and end within a time, the first to end first.
 *
 * @param after the last one that the caller has got already
 */
export async function keysByEnd(
  view: ReadableView,
  fromMs: number,
  untilMs: number,
  limit: number,
  after?: { readonly key: string; readonly stored: StoredCertificate },
): Promise<readonly string[]> {
  const begin = after ? endName(after.key, after.stored) : endText(fromMs);
  const names = await ends.list(view, '', { after: begin, limit });
  const end = endText(untilMs);
  return names.filter((name) => name < end).map(keyOfEnd);
}
