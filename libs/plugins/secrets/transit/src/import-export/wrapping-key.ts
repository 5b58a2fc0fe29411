import { badRequest, singleton } from '@coffer/sdk';
import type { OffLoop, StorageView } from '@coffer/sdk';
import { makingPair } from '@coffer/x509';
import type { Pair } from '@coffer/x509';

export const wrappingKey = singleton<Pair>('wrapping-key');
const BITS = 4096;

/** The pair by whose public half keys come here encrypted. Made when it is first asked for. */
export async function wrappingPair(view: StorageView, offLoop: OffLoop): Promise<Pair> {
  const found = await wrappingKey.get(view);
  if (found) return found;
  const made = await offLoop(makingPair, BITS);
  wrappingKey.put(view, made);
  return made;
}

/**
 * The secret half. An import makes no pair, as a refused one would make a dear key each time.
 *
 * @throws RequestError where no client has asked for the public half yet, so that nothing can be wrapped for this mount
 */
export async function wrappingSecret(view: StorageView): Promise<Pair['secret']> {
  const found = await wrappingKey.get(view);
  if (!found)
    throw badRequest('ciphertext is not wrapped for this mount: read wrapping_key first, and wrap the key with it');
  return found.secret;
}
