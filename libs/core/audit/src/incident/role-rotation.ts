import type { LiveMount, Subrequest } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import { rotatePathOf } from './exposed-targets.ts';

/** One rotation for each of two users, and one for a request that counts as the retry of an interrupted rotation. */
const ROTATIONS_MAX = 3;

/** See `EngineType.servedPasswords`. */
export async function servedPasswordsOf(mount: LiveMount, role: string): Promise<readonly string[]> {
  return mount.type.servedPasswords?.(mount.context.view, role) ?? [];
}

/**
 * Rotates a static role until none of the passwords that it has served so far is valid.
 *
 * @throws RequestError if a rotation fails, or one of those passwords remains
 */
export async function replacePasswords(mount: LiveMount, role: string, subrequest: Subrequest): Promise<void> {
  const target = { namespace: mount.entry.namespace, path: mount.prefix + rotatePathOf(role) };
  const leaked = new Set(await servedPasswordsOf(mount, role));
  for (let rotations = 0; rotations < ROTATIONS_MAX; rotations++) {
    await subrequest(target, {});
    const valid = await servedPasswordsOf(mount, role);
    if (!valid.some((password) => leaked.has(password))) return;
  }
  throw badRequest('a password of the role is still valid after its rotations');
}
