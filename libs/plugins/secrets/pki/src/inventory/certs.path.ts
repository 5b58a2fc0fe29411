import { X509Certificate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { loopShare } from '@coffer/kernel';
import { RequestError, definePath, field, listResponse, pageFields, returns } from '@coffer/sdk';
import type { DataOf, Infer, ReadableView, ResponseWith } from '@coffer/sdk';
import { certificates, revocations } from './certificate-store.ts';
import { listPem } from '../revocation/crl.path.ts';
import { chainOf } from '../issuers/issuer-chain.ts';
import { findIssuer, issuerPem, lookUpIssuer } from '../issuers/issuers.ts';
import { kindOf } from '../issuers/keys.ts';
import { fromSerialKey, revocationTimes, serialKey, serialPageOf, serialText } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { authorityKeyIdIn } from '../names/written-names.ts';
import { pemOf, readCertificate } from '@coffer/x509';
import { overviewsResponse, rawCertificateResponse, storedResponse } from '../responses.ts';
import type { overviewShape } from '../responses.ts';

export const certsPath = definePath('certs', {
  fields: pageFields,
  help: { synopsis: 'Lists the serial numbers of stored certificates.' },
  list: {
    summary: 'The serial numbers',
    response: returns.keys,
    handler: async (_: Pki, page, { view }) =>
      listResponse((await certificates.list(view, '', serialPageOf(page))).map(fromSerialKey)),
  },
});

/** Of names in a certificate: more are no overview. */
const NAMES_SHOWN = 5;

/** Certificates of others are kept here, too, whatever their keys are. */
function shownKind(key: KeyObject): { readonly type: string; readonly bits: number } {
  try {
    return kindOf(key);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return { type: key.asymmetricKeyType ?? 'unknown', bits: 0 };
  }
}

/** What a list says of a certificate. @param der in base64 */
export function overview(der: string) {
  const { publicKey, subject, notBeforeMs, notAfterMs, isCa } = readCertificate(Buffer.from(der, 'base64'));
  const { type, bits } = shownKind(publicKey);
  // Node says undefined of an issuer without a name, whatever its types say.
  const issuer: string | undefined = new X509Certificate(Buffer.from(der, 'base64')).issuer;
  return {
    common_name: subject.commonName,
    // the last part first (RFC 4514, section 2.1)
    issuer: issuer?.split('\n').reverse().join(',') ?? '',
    key_type: type,
    key_bits: type === 'ed25519' ? 256 : bits,
    not_before: new Date(notBeforeMs).toISOString(),
    not_after: new Date(notAfterMs).toISOString(),
    dns_names: subject.dnsNames.length === 0 ? null : subject.dnsNames.slice(0, NAMES_SHOWN),
    is_ca: isCa,
  };
}

const detailedCertsPath = definePath('certs/detailed', {
  fields: pageFields,
  help: { synopsis: 'Lists stored certificates with details.' },
  otherPaths: () => [{ path: 'certs/', obeys: 'restrictions' }],
  list: {
    summary: 'The serial numbers, with names, key types and validity periods',
    response: overviewsResponse,
    handler: async (_: Pki, page, { view }) => {
      const info: Record<string, Infer<typeof overviewShape>> = {};
      for (const key of await certificates.list(view, '', serialPageOf(page))) {
        const found = await certificates.get(view, key);
        // A mount may have a million of them.
        await loopShare();
        if (found) info[fromSerialKey(key)] = overview(found.certificate);
      }
      return listResponse(Object.keys(info), info);
    },
  },
});

export const revokedCertsPath = definePath('certs/revoked', {
  fields: pageFields,
  help: { synopsis: 'Lists the serial numbers of revoked certificates.' },
  list: {
    summary: 'The serial numbers',
    response: returns.keys,
    handler: async (_: Pki, sent, { view }) => {
      const page = serialPageOf(sent);
      const folders = await revocations.list(view);
      const found = await Promise.all(folders.map((folder) => revocations.list(view, folder, page)));
      return listResponse(found.flat().map(fromSerialKey).sort().slice(0, page.limit));
    },
  },
});

const NOT_REVOKED = { revocation_time: 0, revocation_time_rfc3339: '' };

/** @param der in base64 */
function authorityKeyIdOf(der: string): { readonly authority_key_id?: string } {
  const id = authorityKeyIdIn(Buffer.from(der, 'base64'));
  return id ? { authority_key_id: serialText(id) } : {};
}

/** A certificate by its number, or by what it is here. */
async function shown(view: ReadableView, name: string): Promise<DataOf<typeof storedResponse> | undefined> {
  if (name === 'ca' || name === 'ca_chain') {
    const found = await findIssuer(view, 'default');
    const status = { ...authorityKeyIdOf(found.issuer.certificate), ...NOT_REVOKED };
    if (name === 'ca') return { certificate: issuerPem(found.issuer), ...status };
    const chain = (await chainOf(view, found)).map(({ issuer }) => issuerPem(issuer)).join('\n');
    return { ca_chain: chain, certificate: chain, ...status };
  }
  if (name === 'crl' || name === 'delta-crl') {
    const list = await listPem(view, 'default', name === 'delta-crl');
    return list === undefined ? undefined : { certificate: list, ...NOT_REVOKED };
  }
  const key = serialKey(name);
  if (key === undefined) throw new RequestError('unsupported-path');
  const found = await certificates.get(view, key);
  if (!found) return undefined;
  const described = { certificate: pemOf('CERTIFICATE', found.certificate), ...authorityKeyIdOf(found.certificate) };
  if (found.revokedMs === 0) return { ...described, ...NOT_REVOKED };
  return { ...described, issuer_id: found.issuerId, ...revocationTimes(found.revokedMs) };
}

const serialField = { serial: field.name('Serial number, or one of ca, ca_chain, crl, delta-crl.') };

export const certPath = definePath('cert/:serial', {
  fields: serialField,
  help: { synopsis: 'Reads a certificate. No token is required.' },
  unauthenticated: true,
  read: {
    summary: 'A certificate',
    response: storedResponse,
    handler: async (_: Pki, { serial }, { view }) => {
      const data = await shown(view, serial);
      return data && { data };
    },
  },
});

const TYPES = { pem: 'application/pem-certificate-chain', der: 'application/pkix-cert' };

function raw(pem: string | undefined, form: keyof typeof TYPES, contentType = TYPES[form]): ResponseWith {
  const body = form === 'pem' ? (pem ?? '') : Buffer.from((pem ?? '').replace(/-----[^-]+-----/g, ''), 'base64');
  return { raw: { status: pem === undefined ? 204 : 200, contentType, body } };
}

/** Of files there are those of certificates alone, and that of an issuer that is not there yet is empty. */
async function pemNamed(view: ReadableView, name: string): Promise<string | undefined> {
  if (name === 'ca') {
    const found = await lookUpIssuer(view, 'default');
    return found && issuerPem(found.issuer);
  }
  if (serialKey(name) === undefined) throw new RequestError('unsupported-path');
  return (await shown(view, name))?.certificate as string | undefined;
}

const rawCert = (end: '/raw' | '/raw/pem') =>
  definePath(`cert/:serial${end}`, {
    fields: serialField,
    help: { synopsis: 'Returns a certificate in DER or PEM format.' },
    unauthenticated: true,
    read: {
      summary: 'A certificate',
      response: rawCertificateResponse,
      handler: async (_: Pki, { serial }, { view }) =>
        raw(await pemNamed(view, serial), end === '/raw' ? 'der' : 'pem'),
    },
  });

const defaultCert = (pattern: 'ca' | 'ca/pem') =>
  definePath(pattern, {
    fields: {},
    help: { synopsis: 'Returns the CA certificate of the default issuer in DER or PEM format.' },
    unauthenticated: true,
    read: {
      summary: 'The certificate',
      response: rawCertificateResponse,
      handler: async (_: Pki, _fields, { view }) => {
        return raw(await pemNamed(view, 'ca'), pattern === 'ca' ? 'der' : 'pem');
      },
    },
  });

const chainPath = definePath('ca_chain', {
  fields: {},
  help: { synopsis: 'Returns the CA chain of the default issuer in PEM format.' },
  unauthenticated: true,
  read: {
    summary: 'The certificates',
    response: rawCertificateResponse,
    handler: async (_: Pki, _fields, { view }) => {
      const found = await lookUpIssuer(view, 'default');
      const chain = found && (await chainOf(view, found)).map(({ issuer }) => issuerPem(issuer)).join('\n');
      return raw(chain, 'pem', TYPES.der);
    },
  },
});

export const certPaths = [
  certsPath,
  detailedCertsPath,
  revokedCertsPath,
  certPath,
  rawCert('/raw'),
  rawCert('/raw/pem'),
  defaultCert('ca'),
  defaultCert('ca/pem'),
  chainPath,
];
export { raw as rawCertificate };
