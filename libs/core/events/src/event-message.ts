import { encodeMessage } from '@coffer/protobuf';
import type { Field } from '@coffer/protobuf';
import type { EventRecord } from './event-record.ts';

/** A message whose fields are numbered from 1. As in proto3, an empty string is left out. */
const message = (...values: readonly Field[1][]): Uint8Array =>
  encodeMessage(values.map((value, index) => [index + 1, value === '' ? undefined : value]));

/** `google.protobuf.Struct` of strings. `string_value` is part of a `oneof`, and so is written even when empty. */
const stringStruct = (strings: Readonly<Record<string, string>>): Uint8Array =>
  encodeMessage(Object.entries(strings).map(([name, text]) => [1, message(name, encodeMessage([[3, text]]))]));

/** An event as `EventReceived` of Vault's `sdk/logical/event.proto`. */
export function encodeEvent({ id, type, namespace, metadata, plugin }: EventRecord): Uint8Array {
  const pluginInfo = message(
    plugin.mount_class,
    plugin.mount_accessor,
    plugin.mount_path,
    plugin.plugin,
    plugin.plugin_version,
    plugin.version,
  );
  return message(message(id, stringStruct(metadata)), namespace.path, type, pluginInfo);
}
