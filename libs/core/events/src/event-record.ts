import { parseFrozen } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { EventOrigin } from '@coffer/core-api';
import type { MountEvent, NamespaceRef } from '@coffer/sdk';

/** An event as it is stored: what a mount said, and which mount that was. */
export interface EventRecord {
  /** Of this event, wherever it is heard and however often. */
  readonly id: string;
  /** `kv-v2/data-write` */
  readonly type: string;
  readonly timeMs: number;
  readonly namespace: NamespaceRef;
  /** With names and texts as Vault's engines have them. */
  readonly metadata: Readonly<Record<string, string>>;
  readonly plugin: PluginInfo;
}

/** The mount that an event is of; the names are those that clients see. */
export interface PluginInfo {
  readonly mount_class: 'auth' | 'secret';
  readonly mount_accessor: string;
  readonly mount_path: string;
  readonly plugin: string;
  readonly plugin_version?: string;
  readonly version?: string;
}

/** The last part of a type says what was done. */
export const operationOf = (type: string): string => type.slice(type.indexOf('/') + 1);

export function eventRecord(id: string, timeMs: number, from: EventOrigin, event: MountEvent): EventRecord {
  const { type, path, dataPath, modified, details } = event;
  const { pluginVersion, options } = from;
  // As Vault's engines: a path leads from the namespace to what it names.
  const whole = (below: string): string => (prefixOf(from) + below).replace(/\/$/, '');
  return {
    id,
    type,
    timeMs,
    namespace: from.namespace,
    metadata: {
      ...details,
      ...(dataPath === undefined ? {} : { data_path: whole(dataPath) }),
      modified: String(modified),
      operation: operationOf(type),
      path: whole(path),
    },
    plugin: {
      mount_class: from.table,
      mount_accessor: from.accessor,
      mount_path: from.path,
      plugin: from.type,
      ...(pluginVersion === '' ? {} : { plugin_version: pluginVersion }),
      ...(options.version ? { version: options.version } : {}),
    },
  };
}

export const parseEvent = (bytes: Uint8Array): EventRecord => parseFrozen(bytes) as EventRecord;

/** The path whose `subscribe` lets hear of an event: that of its data, where it is about some. */
export const judgedPathOf = ({ metadata }: EventRecord): string => metadata.data_path ?? metadata.path ?? '';

/** The path of the held request that an event is about. It needs `subscribe`, too. */
export const heldPathOf = ({ plugin, metadata }: EventRecord): string | undefined =>
  plugin.plugin === 'system' ? metadata.request_path : undefined;
