import { definePart } from '@coffer/core-define-part';
import { actionPaths } from './actions.path.ts';
import { NEEDS, USES } from './deps.ts';
import { rotatedKeysPath } from './rotated-keys.path.ts';
import { rotationDependents } from './rotation-dependents.ts';
import { RotationService } from './rotation-service.ts';
import { formerValueInUse, formerValueNotRevoked, rotationFailing } from './rotations.conditions.ts';
import { rotationPaths } from './rotations.path.ts';
import { creationIntent, revocationTask, rotationTask } from './work.ts';

/** Rotates values of KV secrets, such as a vendor's API key, through endpoints that their teams run. */
export const secretRotations = definePart({
  name: 'secretRotations',
  needs: NEEDS,
  uses: USES,
  create: (deps) => new RotationService({ ...deps, log: deps.log.named('core').named('rotation') }),
  taskTypes: [rotationTask, revocationTask],
  intentTypes: [creationIntent],
  dependents: rotationDependents,
  conditions: [rotationFailing, formerValueInUse, formerValueNotRevoked],
  paths: [...rotationPaths, ...actionPaths, rotatedKeysPath],
});
