import { definePart } from '@coffer/core-define-part';
import { ManagedKeyService } from './managed-key-service.ts';
import { managedKeyPaths } from './managed-keys.path.ts';
import { managedKeyFailing } from './managed-keys.conditions.ts';
import { managedKeyRecordKinds } from './records.ts';

/** Signing keys in an HSM or KMS. */
export const managedKeys = definePart({
  name: 'managedKeys',
  needs: [],
  uses: ['mounts'],
  create: (context) => new ManagedKeyService({ ...context, log: context.log.named('managed-keys') }),
  stop: (service) => service.operations.close(),
  hooks: (service) => ({ checkMountMove: (entry, to) => service.checkMove(entry, to) }),
  records: managedKeyRecordKinds,
  conditions: [managedKeyFailing],
  paths: managedKeyPaths,
});
