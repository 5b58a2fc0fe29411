import { createHmac } from 'node:crypto';
import { usingThenWipe, wipe } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Key, KeyVersion } from './key.ts';
import { ed25519Parts, secretKeyOf } from './key-material.ts';

const HASH_BYTES = 32;

export const MISSING_CONTEXT =
  "missing 'context' for key derivation; the key was created using a derived key, which means additional, per-request information must be included in order to perform operations with the key";

/**
 * Key material of a request's own: HKDF with SHA-256 (RFC 5869), the context as `info`. As in Vault, so that a key that
 * comes from there makes the same.
 *
 * @throws RequestError without a context
 */
export function derived(key: Key, version: KeyVersion, context: Buffer, bytes: number): Buffer {
  if (context.length === 0) throw badRequest(MISSING_CONTEXT);
  const inputKey = key.type === 'ed25519' ? ed25519InputKey(version) : secretKeyOf(version).export();
  return usingThenWipe(inputKey, (start) => hkdf(start, context, bytes));
}

function ed25519InputKey(version: KeyVersion): Buffer {
  const { seed, point } = ed25519Parts(version);
  return usingThenWipe(seed, () => Buffer.concat([seed, point]));
}

/** HKDF with SHA-256 and no salt. That of Node takes no `info` of more than 1024 bytes. */
function hkdf(start: Buffer, info: Buffer, bytes: number): Buffer {
  const key = createHmac('sha256', Buffer.alloc(HASH_BYTES)).update(start).digest();
  const blocks: Buffer[] = [];
  for (let count = 1; blocks.length * HASH_BYTES < bytes; count++)
    blocks.push(
      createHmac('sha256', key)
        .update(blocks.at(-1) ?? '')
        .update(info)
        .update(Uint8Array.of(count))
        .digest(),
    );
  const output = Buffer.concat(blocks, bytes);
  for (const secret of [key, ...blocks]) wipe(secret);
  return output;
}
