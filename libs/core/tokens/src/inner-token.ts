import { ProtobufMessage } from '@coffer/protobuf';

const PREFIX = 'hvs.';
/** Tokens of this program are shorter. */
const PLAIN_LENGTH_MAX = 64;

class NoEnvelope extends Error {}

/**
 * Since Vault 1.10, clients hold tokens in an envelope: in base64url a message whose third field is another one, and
 * its first field is the token. Tokens that moved here from there are known by what is inside.
 */
export function innerToken(text: string): string {
  if (text.length <= PLAIN_LENGTH_MAX || !text.startsWith(PREFIX)) return text;
  const read = (bytes: Uint8Array): ProtobufMessage => new ProtobufMessage(bytes, (reason) => new NoEnvelope(reason));
  try {
    const inner = read(read(Buffer.from(text.slice(PREFIX.length), 'base64url')).bytes(3)).text(1);
    return inner.startsWith(PREFIX) ? inner : text;
  } catch (error) {
    if (error instanceof NoEnvelope) return text;
    throw error;
  }
}
