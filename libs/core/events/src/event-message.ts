import { map, message, text } from '@coffer/protobuf';
import type { EventRecord } from './event-record.ts';

/** `google.protobuf.Struct` of strings. `string_value` is part of a `oneof`, and so is written even when empty. */
const stringStruct = message({ members: [1, map(message({ string: [3, text] }))] });

const pluginInfo = message({
  mountClass: [1, text],
  mountAccessor: [2, text],
  mountPath: [3, text],
  plugin: [4, text],
  pluginVersion: [5, text],
  version: [6, text],
});

const eventReceived = message({
  event: [1, message({ id: [1, text], metadata: [2, stringStruct] })],
  namespace: [2, text],
  type: [3, text],
  pluginInfo: [4, pluginInfo],
});

/** As in proto3, an empty string is left out. */
const unlessEmpty = (value: string | undefined): string | undefined => (value === '' ? undefined : value);

/** Encodes an event as `EventReceived` of Vault's `sdk/logical/event.proto`. */
export function encodeEvent({ id, type, namespace, metadata, plugin }: EventRecord): Uint8Array {
  const members = Object.fromEntries(Object.entries(metadata).map(([name, string]) => [name, { string }]));
  return eventReceived.encode({
    event: { id, metadata: { members } },
    namespace: unlessEmpty(namespace.path),
    type,
    pluginInfo: {
      mountClass: unlessEmpty(plugin.mount_class),
      mountAccessor: unlessEmpty(plugin.mount_accessor),
      mountPath: unlessEmpty(plugin.mount_path),
      plugin: unlessEmpty(plugin.plugin),
      pluginVersion: unlessEmpty(plugin.plugin_version),
      version: unlessEmpty(plugin.version),
    },
  });
}
