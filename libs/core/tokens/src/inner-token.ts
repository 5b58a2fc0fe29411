import { isDrawnServiceToken } from '@coffer/core-records';
import { MalformedMessageError, message, text } from '@coffer/protobuf';

const PREFIX = 'hvs.';
/** No envelope is as short. */
const PLAIN_LENGTH_MAX = 64;

const envelope = message({ signed: [3, message({ token: [1, text] })] });

/**
 * Returns the token inside an envelope, or the given text if it is none. Since Vault 1.10, clients hold their tokens in
 * such an envelope, in base64url. Tokens that were imported from Vault are known by what is inside.
 */
export function innerToken(sent: string): string {
  if (sent.length <= PLAIN_LENGTH_MAX || !sent.startsWith(PREFIX) || isDrawnServiceToken(sent)) return sent;
  try {
    const inner = envelope.decode(Buffer.from(sent.slice(PREFIX.length), 'base64url')).signed?.token;
    return inner?.startsWith(PREFIX) ? inner : sent;
  } catch (error) {
    if (error instanceof MalformedMessageError) return sent;
    throw error;
  }
}
