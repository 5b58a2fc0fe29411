/** An audit device as it is stored. */
export interface AuditDeviceRecord {
  /** Ends with `/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly local: boolean;
  readonly options: Readonly<Record<string, string>>;
  /** Base64; the key of its HMACs. */
  readonly salt: string;
  /** Its options were judged by the rules of where files may lie. Missing: it is older than these rules. */
  readonly judged?: true;
  /** Its `filter` or `fallback` applies. Without this member, both are stored but have no effect. */
  readonly routed?: true;
}

/**
 * The one record that each initialised cluster has, and that nothing works without. It also lists the audit devices, so
 * that somebody who can delete from the storage cannot take one away unseen.
 */
export interface ClusterRecord {
  readonly id: string;
  readonly name: string;
  /** Missing: no program that keeps the list was active yet. */
  readonly auditDevices?: {
    /** Grows with each change: a smaller one than before is an old record that was put back. */
    readonly revision: number;
    readonly devices: readonly AuditDeviceRecord[];
  };
}
