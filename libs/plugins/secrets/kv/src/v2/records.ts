import { decodeUtf8, isoTime } from '@coffer/kernel';
import { collection, singleton } from '@coffer/sdk';
import type { Caller, Collection, DataOf, ReadableView } from '@coffer/sdk';
import { keyText, parseKey } from './key-record.codec.ts';
import type { Kv2 } from './kv2.ts';
import type { versionResponse } from '../responses.ts';

/** Without a limit of its own, a key keeps so many versions. */
const DEFAULT_VERSIONS_MAX = 10;

/** Settings of a mount. Durations in seconds; negative: never deleted by age. */
export interface Kv2Config {
  readonly maxVersions: number;
  readonly casRequired: boolean;
  readonly metadataCasRequired: boolean;
  readonly deleteVersionAfterSeconds: number;
}

export const NO_CONFIG: Kv2Config = {
  maxVersions: 0,
  casRequired: false,
  metadataCasRequired: false,
  deleteVersionAfterSeconds: 0,
};

/** The client that made or deleted a version, in the form that clients of Vault know. */
export interface Author {
  /** The display name of its token. */
  readonly actor: string;
  /** Only where it differs from `actor`. */
  readonly clientName?: string;
  /** Only for a request that waited for approval. */
  readonly approval?: Caller['approval'];
  /** Its entity; '' for a token without one. */
  readonly client_id: string;
  /** An `AuthorOperation`, or in imported versions whatever Vault recorded, such as `upgrade`. */
  readonly operation: string;
}

export type AuthorOperation = 'create' | 'update' | 'patch' | 'delete' | 'undelete';

/** Times in milliseconds since 1970; `deletedMs` may lie ahead (delete_version_after), 0 is none. */
export interface VersionRecord {
  readonly version: number;
  readonly createdMs: number;
  readonly deletedMs: number;
  readonly destroyed: boolean;
  /** Optional in stored records. */
  readonly createdBy?: Author | undefined;
  readonly deletedBy?: Author | undefined;
  /** The JSON of its data, where that lies in the key's record: see `version-store.ts`. */
  readonly inside?: string | undefined;
}

/** All about a key. It may hold secrets (`VersionRecord.inside`): never hand it out as it is. */
export interface KeyRecord {
  readonly createdMs: number;
  readonly updatedMs: number;
  /** The client that last deleted or undeleted versions. Absent after a write, whose author the newest version has. */
  readonly updatedBy?: Author | undefined;
  readonly currentVersion: number;
  /** 0 until versions have fallen off. */
  readonly oldestVersion: number;
  readonly maxVersions: number;
  readonly casRequired: boolean;
  readonly metadataCasRequired: boolean;
  readonly deleteVersionAfterSeconds: number;
  readonly customMetadata: Readonly<Record<string, string>> | null;
  readonly metadataVersion: number;
  /** The form in which it is stored: see `key-record.codec.ts`. Only a packed record has data inside. */
  readonly isPacked: boolean;
  /** The oldest first. */
  readonly versions: readonly VersionRecord[];
}

export type VersionData = Readonly<Record<string, unknown>> | null;

export const configRecord = singleton<Kv2Config>('config');

/** Until somebody writes them, the settings are those of the mount's options. */
export const configOf = async ({ mount }: Kv2, view: ReadableView): Promise<Kv2Config> => {
  const config = await configRecord.get(view);
  return config ?? firstConfig(mount.options());
};

export const firstConfig = (options: Readonly<Record<string, string>>): Kv2Config =>
  options.cas_required === 'true' ? { ...NO_CONFIG, casRequired: true } : NO_CONFIG;

const encoder = new TextEncoder();

/** A record as it is stored. */
export const recordBytes = (text: string): Uint8Array => encoder.encode(text);

const KEYS = 'metadata/';
export const parseKeyBytes = (bytes: Uint8Array): KeyRecord => parseKey(decodeUtf8(bytes));

/** What `get` gives is shared with other readers, and not frozen: that would cost as much as to parse it. */
export const keyRecords: Collection<KeyRecord> = {
  ...collection<KeyRecord>(KEYS),
  get: (view, name) => view.getParsed(KEYS + name, parseKeyBytes),
  put: (view, name, key) => view.put(KEYS + name, recordBytes(keyText(key))),
};

/** From the end, since most requests want the newest. */
export const versionOf = (key: KeyRecord, version: number): VersionRecord | undefined =>
  key.versions.findLast((record) => record.version === version);

export function newKey(nowMs: number): KeyRecord {
  return {
    createdMs: nowMs,
    updatedMs: nowMs,
    currentVersion: 0,
    oldestVersion: 0,
    maxVersions: 0,
    casRequired: false,
    metadataCasRequired: false,
    deleteVersionAfterSeconds: 0,
    customMetadata: null,
    metadataVersion: 0,
    isPacked: false,
    versions: [],
  };
}

/** RFC 3339, or '' for none. */
export const timeText = (milliseconds: number): string => (milliseconds === 0 ? '' : isoTime(milliseconds));

/** A version's metadata, as reads and writes of data show it. */
export function versionData(key: KeyRecord, version: number): DataOf<typeof versionResponse> {
  const record = versionOf(key, version);
  return {
    created_time: timeText(record?.createdMs ?? 0),
    custom_metadata: key.customMetadata,
    deletion_time: timeText(record?.deletedMs ?? 0),
    destroyed: record?.destroyed ?? false,
    version,
  };
}

/** A version that a client deleted stays so if the clock is set back. Only a scheduled deletion lies ahead. */
export const isDeletedAt = (
  { deletedMs, deletedBy }: { readonly deletedMs: number; readonly deletedBy?: object | undefined },
  nowMs: number,
): boolean => deletedMs !== 0 && (deletedBy !== undefined || deletedMs <= nowMs);

/** Whether a version's data may not be shown. */
export const isGone = (record: VersionRecord, nowMs: number): boolean => record.destroyed || isDeletedAt(record, nowMs);

/** How many versions a key keeps: the higher of the mount's and its own limit. */
export const versionLimit = (config: Kv2Config, key: Kv2Config): number =>
  Math.max(key.maxVersions, config.maxVersions) || DEFAULT_VERSIONS_MAX;

/**
 * When a new version is to be deleted, in milliseconds since 1970, or 0: the shorter of the mount's and the key's
 * limits; a negative one of either switches it off there.
 */
export function deletionMs(nowMs: number, config: Kv2Config, key: Kv2Config): number {
  const limits = [config.deleteVersionAfterSeconds, key.deleteVersionAfterSeconds].filter((seconds) => seconds > 0);
  if (limits.length === 0 || config.deleteVersionAfterSeconds < 0) return 0;
  return nowMs + Math.min(...limits) * 1000;
}
