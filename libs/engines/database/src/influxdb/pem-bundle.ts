import { badRequest } from '@coffer/sdk';
import type { ConnectionSettings } from '../driver/database-driver.ts';

/** Certificates as Vault's plugin for InfluxDB takes them. Both are secret. */
export interface PemFields {
  /** An authority, or a certificate with its key and its authority. */
  readonly pem_bundle?: string;
  /** Refused: keys within JSON would pass the check that all PEM gets. To ignore it would leave TLS off. */
  readonly pem_json?: string;
}

const wrong = (text: string) => badRequest(`error creating database object: ${text}`);

/** @returns undefined where the connection has no bundle @throws RequestError */
export function bundledTls({
  pem_bundle: pem = '',
  pem_json: json = '',
}: PemFields): Partial<Pick<ConnectionSettings, 'tlsCa' | 'tlsCertificate' | 'privateKey'>> | undefined {
  if (json !== '') throw wrong('pem_json: expected pem_bundle in its place');
  if (pem === '') return undefined;
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  if (certificates.length === 0) throw wrong('pem_bundle: expected a certificate in PEM');
  const hasKey = pem.includes('PRIVATE KEY-----');
  const tlsCa = certificates.slice(hasKey ? 1 : 0).join('\n');
  // Other fields may have what it lacks: without their authority, those of the system would judge the server.
  return { ...(tlsCa === '' ? {} : { tlsCa }), ...(hasKey ? { tlsCertificate: pem, privateKey: pem } : {}) };
}
