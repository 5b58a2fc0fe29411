import { ProtobufMessage } from '@coffer/protobuf';
import { SourceError } from './source-error.ts';

/** An entry that is a message of protocol buffers. @throws SourceError `unreadable`, as all methods of the message */
export const readMessage = (bytes: Uint8Array): ProtobufMessage =>
  new ProtobufMessage(bytes, (reason) => new SourceError('unreadable', `a protobuf entry ${reason}`));
