import { badRequest, coerce, field, refuseLargeJson } from '@coffer/sdk';
import type { ConnectionSettings } from '../driver/database-driver.ts';

/** Certificates as Vault's plugin for InfluxDB takes them. Both are secret. */
export interface PemFields {
  /** An authority, or a certificate with its key and its authority. */
  readonly pem_bundle?: string;
  /** The same as a PKI engine returns it; goes before `pem_bundle`. */
  readonly pem_json?: string;
}

const wrong = (text: string) => badRequest(`error creating database object: ${text}`);

/** @throws RequestError */
function bundleIn(json: string): string {
  refuseLargeJson(json);
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw wrong('pem_json: expected JSON');
  }
  const top = Object(parsed) as Readonly<Record<string, unknown>>;
  const { certificate, private_key: key, issuing_ca: ca, ca_chain: chain } = Object(top.data ?? top) as typeof top;
  const pem = [certificate, key, ca, chain]
    .flat()
    .filter((part) => typeof part === 'string')
    .join('\n');
  if (!pem.includes('-----BEGIN CERTIFICATE-----')) throw wrong('pem_json: expected a certificate in PEM');
  // Keys within JSON have not had the check that PEM in a field gets.
  return String(coerce('pem_json', field.string(''), pem));
}

/** @returns undefined where the connection has no bundle @throws RequestError */
export function bundledTls({
  pem_bundle: bundle = '',
  pem_json: json = '',
}: PemFields): Partial<Pick<ConnectionSettings, 'tlsCa' | 'tlsCertificate' | 'privateKey'>> | undefined {
  const pem = json === '' ? bundle : bundleIn(json);
  if (pem === '') return undefined;
  const certificates = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  if (certificates.length === 0) throw wrong('pem_bundle: expected a certificate in PEM');
  const hasKey = pem.includes('PRIVATE KEY-----');
  const tlsCa = certificates.slice(hasKey ? 1 : 0).join('\n');
  // Other fields may have what it lacks: without their authority, those of the system would judge the server.
  return { ...(tlsCa === '' ? {} : { tlsCa }), ...(hasKey ? { tlsCertificate: pem, privateKey: pem } : {}) };
}
