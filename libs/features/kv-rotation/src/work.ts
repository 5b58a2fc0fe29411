/* The background work of rotations. The root namespace's system mount stores, pauses and runs it. */
import { hash } from 'node:crypto';
import type { LiveMount } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import { ROOT_NAMESPACE, defineIntent, defineTask } from '@coffer/sdk';
import type { RotationDeps } from './deps.ts';
import type { Rotation } from './rotation.ts';

/** The intent that precedes a `create`. It has all that `revoke` needs, since the rotation may be unset meanwhile. */
export interface Creation extends Pick<Rotation, 'namespace' | 'endpoint' | 'keys'> {
  readonly rotationId: string;
  readonly id: string;
  /** Mount and name of the secret. */
  readonly path: string;
  readonly startMs: number;
}

/** What the part's service does for its tasks and intents. */
export interface RotationWork {
  rotateDue(rotationId: string, signal: AbortSignal): Promise<void>;
  checkFormerValue(rotationId: string, signal: AbortSignal): Promise<void>;
  undoCreation(creation: Creation, signal: AbortSignal): Promise<void>;
}

/** A task's name begins with its endpoint, so that an endpoint that hangs delays only its own tasks. */
export function taskNameOf({ id, endpoint }: Rotation): string {
  const { origin, pathname } = new URL(endpoint.url);
  return `${hash('sha256', origin + pathname, 'hex').slice(0, 16)}/${id}`;
}

const groupOf = (name: string): string => name.slice(0, name.indexOf('/'));
const rotationIdOf = (name: string): string => name.slice(name.indexOf('/') + 1);

export const rotationTask = defineTask('secret-rotation', {
  work: 'rotation',
  groupOf,
  run: (work: RotationWork, name, { signal }) => work.rotateDue(rotationIdOf(name), signal),
});

/** It pauses like a rotation: a copy, or a secondary that takes over, may still serve the former value. */
export const revocationTask = defineTask('secret-revocation', {
  work: 'rotation',
  groupOf,
  run: (work: RotationWork, name, { signal }) => work.checkFormerValue(rotationIdOf(name), signal),
});

export const creationIntent = defineIntent('secret-rotation', {
  undo: (work: RotationWork, creation: Creation, signal) => work.undoCreation(creation, signal),
});

export function systemMount({ router }: Pick<RotationDeps, 'router'>): LiveMount {
  const mount = router.mount(ROOT_NAMESPACE, 'sys/');
  assert(mount !== undefined, 'an unsealed node has the system mount');
  return mount;
}
