import { badRequest } from '@coffer/sdk';

/**
 * The bytes of a name or an address. Those of other letters would be the bytes of another name, and a zero byte ends a
 * name for programs in C.
 *
 * @throws RequestError
 */
export function asciiText(text: string): Buffer {
  if (!/^[ -~]*$/.test(text))
    throw badRequest(`expected ASCII in the names of a certificate, got ${JSON.stringify(text)}`);
  return Buffer.from(text, 'latin1');
}
