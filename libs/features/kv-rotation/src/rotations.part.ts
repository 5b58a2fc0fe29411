import { definePart } from '@coffer/core-define-part';
import { actionPaths } from './actions.path.ts';
import { NEEDS, USES } from './deps.ts';
import { followMove } from './follow-move.ts';
import { followWrite } from './follow-write.ts';
import { rotationRecordKinds } from './record-kinds.ts';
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
  hooks: (service) => ({
    checkMountMove: (entry, to) =>
      entry.namespace.id === to.id ? undefined : service.requireNone(entry.namespace, entry),
    checkMountRemoval: (entry) => service.requireNone(entry.namespace, entry),
    checkNamespaceRemoval: (namespace) => service.requireNone(namespace),
    secretChanged: (tx, { from, event, flags }) =>
      flags.hasRotations ? followWrite(service, tx, from, event) : undefined,
    secretsMoving: (context, move) => followMove(service.store, context, move),
    ownedBy: (within, entityIds) => service.ownedBy(within, entityIds),
    rolledBack: () => service.store.noteRollback(),
  }),
  records: rotationRecordKinds,
  conditions: [rotationFailing, formerValueInUse, formerValueNotRevoked],
  paths: [...rotationPaths, ...actionPaths, rotatedKeysPath],
});
