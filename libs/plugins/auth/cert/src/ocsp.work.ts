import { offLoopWork } from '@coffer/sdk';
import { X509Error, certificatesOf, ocspRequest, ocspServersOf, readCertificate, readOcspAnswer } from '@coffer/x509';
import type { Certificate, OcspStatus } from '@coffer/x509';
import { readTrusted } from './read-trusted.work.ts';

const read = (text: string): Certificate => readCertificate(new Uint8Array(Buffer.from(text, 'base64')));

/** What to ask about a certificate, and where its authority says that it answers. Certificates are DER in base64. */
export function questionAbout(
  certificate: string,
  issuer: string,
): { readonly request: Uint8Array; readonly servers: readonly string[] } {
  const subject = read(certificate);
  return { request: ocspRequest(subject, read(issuer)), servers: ocspServersOf(subject) };
}

export const asking = offLoopWork(import.meta.url, questionAbout);

/**
 * The answer to it.
 *
 * @param responders certificates in PEM that may sign it besides the authority; any other text names none
 * @returns the reason, for an answer that does not count
 */
export function statusFrom(
  answer: Uint8Array,
  certificate: string,
  issuer: string,
  responders: string,
  nowMs: number,
): OcspStatus | string {
  try {
    const others = readTrusted(responders) ? certificatesOf(responders) : [];
    return readOcspAnswer(answer, read(certificate), read(issuer), { nowMs, responders: others });
  } catch (error) {
    if (error instanceof X509Error) return error.message;
    throw error;
  }
}

export const readingStatus = offLoopWork(import.meta.url, statusFrom);
