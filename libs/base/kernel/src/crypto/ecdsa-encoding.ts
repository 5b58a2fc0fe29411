import { derParts } from './der-parts.ts';
import { integer, sequence } from './der-writer.ts';

/** An ECDSA signature as DER (RFC 3279, section 2.2.3), from r ‖ s (IEEE P1363). */
export const ecdsaToDer = (raw: Uint8Array): Buffer =>
  sequence(integer(raw.subarray(0, raw.length / 2)), integer(raw.subarray(raw.length / 2)));

/** The reverse. @throws RangeError for what is not DER */
export function ecdsaFromDer(signature: Uint8Array, curveBits: number): Buffer {
  const size = Math.ceil(curveBits / 8);
  const [pair] = derParts(Buffer.from(signature));
  const numbers = [...derParts(pair?.content ?? Buffer.alloc(0))];
  return Buffer.concat(numbers.map(({ content }) => Buffer.concat([Buffer.alloc(size), content]).subarray(-size)));
}
