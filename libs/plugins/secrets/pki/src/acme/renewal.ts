import type { ReadableView } from '@coffer/sdk';
import { readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { certificates } from '../inventory/certificate-store.ts';
import type { StoredCertificate } from '../inventory/certificate-store.ts';
import { issuers } from '../issuers/issuers.ts';
import { serialKeyOfDer } from '../pki.ts';

export interface NamedCertificate {
  /** As it is kept. */
  readonly key: string;
  readonly stored: StoredCertificate;
  readonly certificate: Certificate;
}

/**
 * The certificate that a client names by the key of its issuer and its number (RFC 9773, section 4.1).
 *
 * @returns undefined for what names none that is kept here
 */
export async function certificateNamed(view: ReadableView, text: string): Promise<NamedCertificate | undefined> {
  const [, keyId, number] = /^([\w-]{1,100})\.([\w-]{1,100})$/.exec(text) ?? [];
  if (keyId === undefined || number === undefined) return undefined;
  const key = serialKeyOfDer(Buffer.from(number, 'base64url'));
  const stored = key === '' ? undefined : await certificates.get(view, key);
  if (!stored) return undefined;
  const certificate = readCertificate(Buffer.from(stored.certificate, 'base64'));
  const isMeant = Buffer.from(certificate.authorityKeyId ?? []).equals(Buffer.from(keyId, 'base64url'));
  return isMeant ? { key, stored, certificate } : undefined;
}

export interface RenewalWindow {
  /** In wall-clock milliseconds. */
  readonly startMs: number;
  readonly endMs: number;
  /** When the client is to ask again. */
  readonly askAgainSeconds: number;
}

/** A certificate of 90 days is renewed in the two days after the sixtieth. */
const SHARE = { before: 2 / 3, window: 1 / 45, asking: 1 / 48 };
const ASK_SECONDS = { least: 60, most: 6 * 3600 };

/** When to renew a certificate: at once, if it or its issuer was revoked. */
export async function renewalWindow(
  view: ReadableView,
  { stored, certificate: { notBeforeMs, notAfterMs } }: NamedCertificate,
): Promise<RenewalWindow> {
  const lifeMs = notAfterMs - notBeforeMs;
  const revokedMs = stored.revokedMs || ((await issuers.get(view, stored.issuerId))?.revokedMs ?? 0);
  const windowMs = lifeMs * SHARE.window;
  const startMs = revokedMs > 0 ? revokedMs - windowMs : notBeforeMs + lifeMs * SHARE.before;
  const seconds = Math.round((lifeMs * SHARE.asking) / 1000);
  return {
    startMs,
    endMs: startMs + windowMs,
    askAgainSeconds: Math.min(ASK_SECONDS.most, Math.max(ASK_SECONDS.least, seconds)),
  };
}
