import { X509Certificate } from 'node:crypto';
import { offLoopWork } from '@coffer/sdk';
import { X509Error, pemBlocks, readCertificate } from '@coffer/x509';
import type { Issued } from './records.ts';

const CHAIN_MAX = 10;
/** A hundred of the longest names fit. Eleven certificates are stored in one entry. */
const LEAF_BYTES_MAX = 32 * 1024;
/** RFC 5280, section 4.1.2.2. */
const SERIAL_NUMBER = /^[0-9A-F]{1,40}$/;

export type Chain = Pick<Issued, 'der' | 'chain' | 'serialNumber' | 'notBeforeMs' | 'notAfterMs' | 'renewalId'>;

/** @returns what an authority sent; or, in words, why that is not what was ordered */
export function readChain(pem: string, publicKey: string, domains: readonly string[]): Chain | string {
  const blocks = pemBlocks(pem, 'CERTIFICATE');
  const [first] = blocks;
  if (!first || blocks.length > CHAIN_MAX) return `expected 1 to ${String(CHAIN_MAX)} certificates in PEM`;
  if (first.length > LEAF_BYTES_MAX) return `expected ${String(LEAF_BYTES_MAX)} bytes at most`;
  try {
    const leaf = readCertificate(first);
    const all = [leaf, ...blocks.slice(1).map(readCertificate)];
    if (leaf.publicKey.export({ format: 'der', type: 'spki' }).toString('base64') !== publicKey)
      return 'it does not match the private key: the CA may have reused another order for the same domains';
    const { subjectAltName = '', serialNumber } = new X509Certificate(first);
    if (!SERIAL_NUMBER.test(serialNumber)) return 'expected a serial number of up to 20 bytes that is not negative';
    const names = subjectAltName.toLowerCase().split(', ');
    const missing = domains.find((domain) => !names.includes(`dns:${domain}`));
    if (missing !== undefined) return `it does not cover ${missing}`;
    if (all.slice(1).some((issuer, below) => !all[below]?.isSignedBy(issuer.publicKey)))
      return 'expected a chain in which each certificate has signed the one before it';
    const [der = '', ...chain] = blocks.map((block) => Buffer.from(block).toString('base64'));
    const { notBeforeMs, notAfterMs, authorityKeyId } = leaf;
    // DER puts a zero before a number whose first bit is set.
    const number = Buffer.from(/^[89A-F]/.test(serialNumber) ? `00${serialNumber}` : serialNumber, 'hex');
    const parts = authorityKeyId ? [Buffer.from(authorityKeyId), number] : [];
    const renewalId = parts.map((part) => part.toString('base64url')).join('.');
    const withColons = serialNumber.toLowerCase().replace(/..(?!$)/g, '$&:');
    return { der, chain, serialNumber: withColons, notBeforeMs, notAfterMs, renewalId };
  } catch (error) {
    if (error instanceof X509Error) return error.message;
    throw error;
  }
}

export const readingChain = offLoopWork(import.meta.url, readChain);
