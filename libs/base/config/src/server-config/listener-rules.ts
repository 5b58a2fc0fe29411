/** `redact_…`: what a listener does not tell clients without a valid token. */
export type Redaction = 'addresses' | 'cluster_name' | 'version';

/** `max_json_…`: limits on the parts of a request body. */
export interface JsonSizes {
  readonly stringBytesMax?: number;
  readonly objectEntriesMax?: number;
  readonly arrayElementsMax?: number;
  readonly tokensMax?: number;
}

/** What a listener hides, confines and limits. */
export interface ListenerRules {
  readonly redacts?: readonly Redaction[];
  /** Ends with a slash; never the root namespace. */
  readonly chrootNamespace?: string;
  readonly jsonSizes?: JsonSizes;
  /** `max_token_header_size`. */
  readonly tokenBytesMax?: number;
  /** `disable_replication_status_endpoints`. */
  readonly hidesReplicationStatus?: boolean;
}

/** Vault's `DER` decodes PEM to DER. `PEM` and `RFC9440` are OpenBao's names. */
export const CERTIFICATE_DECODERS = ['URL', 'BASE64', 'DER', 'PEM', 'RFC9440'] as const;

/** The header in which a proxy that terminates TLS forwards the client's certificate. */
export interface CertificateHeader {
  /** In lower case. */
  readonly name: string;
  /** Applied in this order. */
  readonly decoders: readonly (typeof CERTIFICATE_DECODERS)[number][];
}

/** The file of a `listener "unix"`. What is left out is as the process creates it. */
export interface SocketFile {
  readonly path: string;
  readonly mode?: number;
  readonly uid?: number;
  readonly gid?: number;
}
