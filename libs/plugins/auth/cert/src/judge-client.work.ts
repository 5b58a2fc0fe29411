import { BoundedCache, byKeyLength } from '@coffer/kernel';
import { offLoopWork } from '@coffer/sdk';
import { X509Error, derText, findChains, readCertificate, whyUnusable } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';

/** The certificate of a client, as rules and tokens need it. */
export interface ClientCertificate {
  /** Decimal. */
  readonly serialNumber: string;
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly organizationalUnits: readonly string[];
  readonly dnsNames: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
  /** `aa:bb:…`; '' if there is none. */
  readonly subjectKeyId: string;
  readonly authorityKeyId: string;
  readonly extensions: readonly { readonly oid: string; readonly hex: string; readonly text: string }[];
}

/** One certificate on the way up, as revocation lists and OCSP servers know it. */
export interface Link {
  readonly der: string;
  readonly issuerName: string;
  readonly serialNumber: string;
}

export interface Judgement {
  readonly client: ClientCertificate;
  /** Why it is good for nothing, whoever vouches for it. */
  readonly problem?: string;
  readonly hasExpired: boolean;
  /** From the client's to a trusted one. */
  readonly chains: readonly (readonly Link[])[];
  /** The client's own, for those who trust just this one. */
  readonly own: Link;
}

const fromBase64 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));

const linkOf = ({ der, issuerName, serialNumber }: Certificate): Link => ({
  der: Buffer.from(der).toString('base64'),
  issuerName,
  serialNumber,
});

const keyId = (bytes: Uint8Array = new Uint8Array()): string =>
  [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join(':');

/**
 * Looks at what a client has shown.
 *
 * @param shown as `Connection.clientCertificates`
 * @param trusted authorities, DER in base64
 * @param cacheSize as `Config.roleCacheSize`
 * @param ignoresExpiry judges an expired certificate as at the end of its validity
 * @returns undefined where the client's own certificate is malformed
 */
export function judgeClient(
  shown: readonly string[],
  trusted: readonly string[],
  nowMs: number,
  cacheSize: number,
  ignoresExpiry = false,
): Judgement | undefined {
  const [leaf, ...above] = shown.map(readShown);
  if (!leaf) return undefined;
  const hasExpired = leaf.notAfterMs < nowMs;
  const rules = { nowMs: ignoresExpiry && hasExpired ? leaf.notAfterMs : nowMs, usage: 'clientAuth' } as const;
  const problem = whyUnusable(leaf, rules);
  const readables = (certificates: readonly (Certificate | undefined)[]): Certificate[] =>
    certificates.filter((certificate) => certificate !== undefined);
  const authorities = trusted.map((text) => readAuthority(text, cacheSize));
  const chains = findChains(leaf, readables(above), readables(authorities), rules);
  const { commonName, organizations, organizationalUnits, dnsNames, emails, uris } = leaf.subject;
  return {
    client: {
      commonName,
      organizations,
      organizationalUnits,
      dnsNames,
      emails,
      uris,
      serialNumber: leaf.serialNumber,
      subjectKeyId: keyId(leaf.subjectKeyId),
      authorityKeyId: keyId(leaf.authorityKeyId),
      extensions: [...leaf.extensions].map(([oid, { value }]) => ({
        oid,
        hex: Buffer.from(value).toString('hex'),
        text: derText(value),
      })),
    },
    ...(problem === undefined ? {} : { problem }),
    hasExpired,
    chains: chains.map((chain) => chain.map(linkOf)),
    own: linkOf(leaf),
  };
}

/** Authorities come with each login; to read one takes as long as all else. */
const cachesBySize = new BoundedCache<number, BoundedCache<string, Certificate>>(16);
const DEFAULT_CACHE_SIZE = 1000;
const SHOWN_CACHE_SIZE = 256;

/** Mounts with the same size share a cache: the key is the whole certificate. */
function readAuthority(text: string, cacheSize: number): Certificate | undefined {
  if (cacheSize < 0) return readable(text);
  const authorities =
    cachesBySize.get(cacheSize) ??
    new BoundedCache<string, Certificate>(cacheSize || DEFAULT_CACHE_SIZE, byKeyLength(4096));
  cachesBySize.set(cacheSize, authorities);
  return readCached(authorities, text);
}

/**
 * Clients choose these certificates, so they must not evict the authorities. A parsed certificate remembers which keys
 * have signed it; trust, validity and revocation are decided at each login.
 */
const shownCertificates = new BoundedCache<string, Certificate>(SHOWN_CACHE_SIZE, byKeyLength(4096));

function readShown(text: string): Certificate | undefined {
  return readCached(shownCertificates, text);
}

function readCached(cache: BoundedCache<string, Certificate>, text: string): Certificate | undefined {
  const known = cache.get(text);
  if (known) return known;
  const read = readable(text);
  if (read) cache.set(text, read);
  return read;
}

/** Malformed ones lead nowhere. */
function readable(text: string): Certificate | undefined {
  try {
    return readCertificate(fromBase64(text));
  } catch (error) {
    if (error instanceof X509Error) return undefined;
    throw error;
  }
}

export const judgingClient = offLoopWork(import.meta.url, judgeClient);
