export { encodeMessage } from './encode-message.ts';
export type { Field } from './encode-message.ts';
export { ProtobufMessage } from './protobuf-message.ts';
