/** What proves to an authority that a name is ours (RFC 8555, section 8.4). */
export interface TxtRecord {
  /** In small letters, without a dot at its end. */
  readonly name: string;
  readonly value: string;
}

/**
 * Changes one zone. Each call may be repeated, and leaves other values at the same names alone. A `bad-request` says
 * that the server refused and changed nothing; after any other error the change may have happened.
 */
export interface DnsProvider {
  /** Finds out whether the server lets the mount in, and changes nothing. */
  check(signal: AbortSignal): Promise<void>;
  add(records: readonly TxtRecord[], signal: AbortSignal): Promise<void>;
  /** Tolerates records that are not there. */
  remove(records: readonly TxtRecord[], signal: AbortSignal): Promise<void>;
}

/** Short: an authority that remembers an old answer refuses the next order. */
export const TXT_TTL_SECONDS = 10;

interface ZoneSettings {
  /** All records lie in it. */
  readonly zone: string;
  /** `address:port` of those that must show a record; empty for the name servers of the zone. */
  readonly checkServers: readonly string[];
  /** How long a record lies at least before the authority looks. */
  readonly delaySeconds: number;
  /** How long it may take to show. */
  readonly timeoutSeconds: number;
}

export interface Rfc2136Settings extends ZoneSettings {
  readonly type: 'rfc2136';
  /** `host:port`. */
  readonly server: string;
  readonly keyName: string;
  readonly algorithm: string;
  /** Secret, in base64. */
  readonly secret: string;
}

export interface Route53Settings extends ZoneSettings {
  readonly type: 'route53';
  readonly hostedZoneId: string;
  /** Empty: the credentials of the node. */
  readonly accessKey: string;
  /** Secret. */
  readonly secretKey: string;
  /** Empty: that of AWS. */
  readonly endpoint: string;
}

export type ProviderSettings = Rfc2136Settings | Route53Settings;
