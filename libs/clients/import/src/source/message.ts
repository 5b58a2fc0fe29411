import { MalformedMessageError, bytes, converted, map, message, text } from '@coffer/protobuf';
import type { FieldType, Message } from '@coffer/protobuf';
import { SourceError } from './source-error.ts';

/** Decodes an entry that is a Protocol Buffers message. @throws SourceError `unreadable` */
export function readMessage<R>(type: Message<R, never>, entry: Uint8Array): R {
  try {
    return type.decode(entry);
  } catch (error) {
    if (error instanceof MalformedMessageError) throw new SourceError('unreadable', 'a protobuf entry is malformed');
    throw error;
  }
}

/** A map of strings. It is read into a plain object, so that it equals the same map in a response. */
export const textMap: FieldType<Readonly<Record<string, string>>> = converted(
  map(text),
  (entries): Readonly<Record<string, string>> => ({ ...entries }),
  (entries) => entries,
);

/** An entry of a snapshot's state. */
export const stateEntry = message({ key: [1, text], value: [2, bytes] });
