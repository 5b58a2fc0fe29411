import { pageOf } from '@coffer/sdk';
import type { KeyedLock, MountContext, Page } from '@coffer/sdk';
import type { Certificate } from '@coffer/x509';
import type { AcmeLimits } from './acme/limits.ts';
import type { Nonces } from './acme/nonces.ts';
import type { ChainMonitor } from './revocation/chain-monitor.ts';
import type { OcspBudget } from './revocation/ocsp-budget.ts';

/** One mount. */
export interface Pki {
  readonly mount: MountContext;
  /** The operator of the node wants no ACME for clients that nobody vouches for. */
  readonly isPublicAcmeOff: boolean;
  readonly nonces: Nonces;
  readonly acmeLimits: AcmeLimits;
  readonly ocspBudget: OcspBudget;
  /** Shared by all mounts of the node. */
  readonly chains: ChainMonitor;
  /** By issuer ID, for CRLs that are signed outside a transaction. */
  readonly crlSigning: KeyedLock;
  /** When this node loaded the mount, in wall-clock milliseconds. */
  readonly loadedMs: number;
  /** Auto-tidy waits until this wall-clock time. Set when the node becomes the active one. */
  readonly startup: { tidyFromMs: number };
}

/** As clients write serial numbers: `0a:1b`. */
export const serialText = (serial: Uint8Array): string =>
  (Buffer.from(serial).toString('hex').match(/../g) ?? []).join(':');

/** @returns the form under which certificates are kept; undefined for what is none */
export function serialKey(text: string): string | undefined {
  const hex = text.toLowerCase().replace(/[:-]/g, '');
  return /^([0-9a-f]{2})+$/.test(hex) ? (hex.match(/../g) ?? []).join('-') : undefined;
}

/** A page of what is kept by number: clients name its begin as lists show numbers. */
export function serialPageOf(sent: Parameters<typeof pageOf>[0]): Page {
  const page = pageOf(sent);
  return page.after === undefined ? page : { ...page, after: toSerialKey(page.after.toLowerCase()) };
}

/** Of a number as `serialText` writes it. */
export const toSerialKey = (serial: string): string => serial.replaceAll(':', '-');
export const fromSerialKey = (key: string): string => key.replaceAll('-', ':');
export const serialBytes = (key: string): Buffer => Buffer.from(key.replace(/[:-]/g, ''), 'hex');

/** The same of the bytes of a number in DER, which puts a zero before one whose first bit is set. */
export function serialKeyOfDer(number: Uint8Array): string {
  const first = number.findIndex((byte) => byte !== 0);
  return toSerialKey(serialText(first === -1 ? number.subarray(-1) : number.subarray(first)));
}

/** Of a certificate. */
export function serialTextOf({ serialNumber }: Pick<Certificate, 'serialNumber'>): string {
  const hex = BigInt(serialNumber).toString(16);
  return serialText(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex'));
}

/** When something was taken back, in both forms that clients read. */
export const revocationTimes = (revokedMs: number) => ({
  revocation_time: Math.floor(revokedMs / 1000),
  revocation_time_rfc3339: new Date(revokedMs).toISOString(),
});
