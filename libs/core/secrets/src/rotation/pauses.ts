/* What pauses one rotation. The scheduler handles the pauses of the whole cluster. */
import { RequestError } from '@coffer/sdk';
import type { RotationDeps } from './deps.ts';
import type { Rotation } from './rotation.ts';

export async function isLocked({ namespaces }: RotationDeps, { namespace }: Rotation): Promise<boolean> {
  try {
    await namespaces().refuseClosed({ namespace, path: '' });
    return false;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'locked') return true;
    throw error;
  }
}

/** Says that a rotation is paused because its owner has left, if so. That owner chose who supplies the values. */
export async function ownerPauseOf({ owners }: RotationDeps, { owner }: Rotation): Promise<string | undefined> {
  const departure = await owners().departureOf(owner);
  if (departure === undefined) return undefined;
  return (
    `the rotation is paused because its owner has left (${departure}): check its url, then set it with ` +
    'take_over=true and a new signing secret'
  );
}
