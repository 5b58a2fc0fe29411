import type { Clock, Log } from '@coffer/kernel';

/** A type of audit device. */
export interface AuditDeviceType {
  /** Names of its own options. The core knows those that all types have, and refuses others. */
  readonly options: readonly string[];
  /** @throws RequestError for options that do not fit */
  open(options: Readonly<Record<string, string>>, context: AuditDeviceContext): Promise<AuditDevice>;
}

/** What the core gives to a device that it opens. */
export interface AuditDeviceContext {
  readonly clock: Clock;
  readonly log: Log;
  /** Absolute folders. A file that a request names must lie below one of them (`audit_log_folders`). */
  readonly logFolders: readonly string[];
  /** The server's own directories: they restrict such files further, whatever `logFolders` says. */
  readonly reservedFolders?: readonly ReservedFolder[] | undefined;
  /**
   * `new`: a request enables the device now. `kept`: it was judged when it was enabled. `older`: it was enabled before
   * there were rules of where files may lie. The last two go on where they break today's rules, with a warning.
   */
  readonly standing: 'new' | 'kept' | 'older';
  /** Adds a warning to the response of the request that enables the device. */
  readonly warn?: ((text: string) => void) | undefined;
}

/** A directory of the server's own. */
export interface ReservedFolder {
  /** Absolute; it may lead through symbolic links. */
  readonly path: string;
  readonly purpose: 'data' | 'configuration' | 'plugin' | 'program';
  /** Only the directory itself is reserved, and not those below it. */
  readonly isShallow?: boolean;
}

/** Takes lines. Formatting and HMACs are the core's. */
export interface AuditDevice {
  /**
   * Writes one line (without the line end); resolves when the device has it. Rejects if it cannot. Lines that are
   * written together may get the same promise: the core then waits once for all of them.
   */
  write(line: string): Promise<void>;
  /** SIGHUP: log rotation. */
  reopen(): Promise<void>;
  /** Of the disk that its lines fill, in bytes; undefined, or left out, where they fill none. */
  room?(): Promise<{ readonly freeBytes: number; readonly totalBytes: number } | undefined>;
  /** Files with its lines, those that were rotated, too, in any order; left out by a device that keeps none. */
  files?(): Promise<readonly string[]>;
  close(): Promise<void>;
}
