import { collection } from '@coffer/sdk';
import type { LoginGrant, TokenParameters } from '@coffer/sdk';

/** A certificate that counts, as it is compared: DER in base64, and its subject as `Certificate.subjectName`. */
export interface TrustedCertificate {
  readonly der: string;
  readonly subjectName: string;
}

/** Names that a client's certificate must have one of; null where any will do. Globs. */
export interface NameRules {
  /** Matched against all its names but URIs. */
  readonly names: readonly string[] | null;
  readonly commonNames: readonly string[] | null;
  readonly dnsSans: readonly string[] | null;
  readonly emailSans: readonly string[] | null;
  readonly uriSans: readonly string[] | null;
  readonly organizationalUnits: readonly string[] | null;
  /** Optional in stored records. */
  readonly organizations?: readonly string[] | null;
}

export interface OcspRules {
  readonly enabled: boolean;
  /** Certificates in PEM that may sign answers, besides the authority itself. */
  readonly caCertificates: string;
  /** URLs in place of those that certificates name. */
  readonly serversOverride: readonly string[] | null;
  /** Lets clients in of whom no server says anything. */
  readonly failOpen: boolean;
  readonly queryAllServers: boolean;
  /** How often a server that does not answer is asked again. */
  readonly retriesMax: number;
  /** Older answers do not count, in seconds; 0: those count that still hold. */
  readonly ageSecondsMax: number;
}

/** A certificate that lets clients in, and what their tokens get. Stored under the folded name. */
export interface Entry {
  /** As it was written, in PEM. */
  readonly certificate: string;
  /** Of an authority: those that it has signed may log in. Otherwise the certificate itself, and no other. */
  readonly isAuthority: boolean;
  readonly trusted: readonly TrustedCertificate[];
  readonly displayName: string;
  readonly names: NameRules;
  /** `oid:glob`, or `hex:oid:glob`. All must be met. */
  readonly requiredExtensions: readonly string[] | null;
  /** OIDs. */
  readonly metadataExtensions: readonly string[] | null;
  readonly ocsp: OcspRules;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older?: readonly string[];
}

export const entries = collection<Entry>('cert/');

/** What an entry requires of a client's certificate. */
export const boundsOf = (entry: Entry): unknown => [
  entry.certificate,
  entry.names,
  entry.requiredExtensions,
  entry.ocsp,
];

/** See `LoginGrant.bindings`. */
export function bindingsOf({ certificate, names, requiredExtensions }: Entry): LoginGrant['bindings'] {
  const extensions = (requiredExtensions ?? []).map((extension) => [`extension ${extension}`, ['required']] as const);
  return { certificate: [certificate.replaceAll(/\s/g, '')], ...names, ...Object.fromEntries(extensions) };
}
