/* A finding names no secret, so each sums up a namespace. The list of rotations has the details. */
import type { ConditionType, Finding } from '@coffer/core-api';
import { ROTATIONS_PATH } from './secret-rotations.ts';
import type { RotationService } from './rotation-service.ts';
import { shownStatusOf } from './rotation.ts';
import type { FormerValue, Rotation } from './rotation.ts';

const NAMED_MAX = 10;

type Summary = Pick<Finding, 'message' | 'sinceMs'>;

/** @param summarize gets the affected rotations of one namespace, and their number as text */
function detector(
  isAffected: (rotation: Rotation) => boolean,
  summarize: (rotations: readonly Rotation[], count: string) => Summary,
): ConditionType<RotationService>['detect'] {
  return async ({ store }) => {
    const affected = (await Array.fromAsync(store.withConditions())).filter(isAffected);
    return [...Map.groupBy(affected, ({ namespace }) => namespace.id).values()].map((rotations) => ({
      ...summarize(rotations, String(rotations.length)),
      namespace: rotations[0]?.namespace,
      path: ROTATIONS_PATH,
      needsList: true,
    }));
  };
}

const failuresOf = (rotation: Rotation) => [rotation, ...rotation.formerValues].flatMap(({ failure }) => failure ?? []);

export const rotationFailing: ConditionType<RotationService> = {
  code: 'secret-rotation-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'Secrets keep their values beyond their period, or former values stay valid.',
  remedy: 'Fix the errors that "coffer kv rotation list" shows. Each attempt is repeated within 5 minutes.',
  runbook: 'secrets/kv-rotation.md#failures',
  detect: detector(
    (rotation) => failuresOf(rotation).length > 0,
    (rotations, count) => ({
      message: `The last rotation or revocation failed for ${count} of the rotated secrets.`,
      sinceMs: rotations.flatMap(failuresOf).reduce((first, { sinceMs }) => Math.min(first, sinceMs), Infinity),
    }),
  ),
};

/** A copy is not named, since those who see the condition may have no right to it. */
function usersOf(former: FormerValue): readonly string[] {
  if (former.status === 'in-secret') return ['the current version of the secret'];
  return shownStatusOf(former) === 'in-secret' ? ['a copy in Coffer'] : (former.users ?? []);
}

export const formerValueInUse: ConditionType<RotationService> = {
  code: 'former-value-in-use',
  severity: 'warning',
  scope: 'namespace',
  effect:
    'The revocation waits one more overlap, and applications then lose access. A value that Coffer serves stays valid.',
  remedy:
    'Make the applications read the secrets that "coffer kv rotation list" names again. Rotate a secret that holds ' +
    'a former value, and replace the copies.',
  runbook: 'secrets/kv-rotation.md#former-values',
  detect: detector(
    ({ formerValues }) => formerValues.some((former) => usersOf(former).length > 0),
    (rotations, count) => {
      const users = [...new Set(rotations.flatMap(({ formerValues }) => formerValues.flatMap(usersOf)))];
      const named = users.slice(0, NAMED_MAX).join(', ') + (users.length > NAMED_MAX ? ', and others' : '');
      return { message: `A former value of ${count} of the rotated secrets is still used by: ${named}.` };
    },
  ),
};

export const formerValueNotRevoked: ConditionType<RotationService> = {
  code: 'former-value-not-revoked',
  severity: 'warning',
  scope: 'namespace',
  effect: 'A value that a rotation has replaced is still valid at its provider.',
  remedy:
    'Find it with "coffer kv rotation list", revoke it at its provider, then run "coffer kv rotation dismiss PATH".',
  runbook: 'secrets/kv-rotation.md#former-values',
  detect: detector(
    ({ formerValues }) => formerValues.some(({ status }) => status === 'manual'),
    (_, count) => ({
      message: `A former value of ${count} of the rotated secrets has no ID, so Coffer cannot revoke it.`,
    }),
  ),
};
