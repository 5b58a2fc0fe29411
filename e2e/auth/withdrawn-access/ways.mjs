/**
 * The ways to withdraw access, and two changes that withdraw none.
 *
 * - `apply` gets a `Trial` and the ID of its entity.
 * - `survivors` gets the method, and returns the kinds of credentials that go on working. All others must fail.
 * - `restore` undoes the change, so that a new login works. That must bring no credential back.
 */
import assert from 'node:assert/strict';
import { POLICIES } from './trial.mjs';

const EVERYTHING = ['token', 'orphan', 'renewal', 'subscription', 'lease'];

/** What outlives a withdrawal by design. */
const INHERENT = {
  // An orphan token is meant to outlive its creator, because services run on it.
  always: ['orphan'],
  // A role is often deleted to be replaced, while its workloads run. Their leases end with their TTL.
  deletedRole: ['orphan', 'lease'],
  // A token keeps the policies of its login until it expires. Deleting a group's mapping only removes policies.
  removedPolicy: EVERYTHING.filter((kind) => kind !== 'renewal'),
};

const AFTER_DELETION = { user: INHERENT.always, role: INHERENT.deletedRole, group: INHERENT.removedPolicy };

const deleteGrant = {
  apply: (trial) => trial.must('DELETE', trial.grantPath()),
  survivors: ({ grant }) => AFTER_DELETION[grant],
};

/** Lets the directory adopt the entity, and then sends its request about that user. */
async function deprovision(trial, entityId, method, body) {
  const token = trial.site.scimTokens[trial.namespace];
  await trial.write(`identity/entity/id/${entityId}`, { name: trial.id });
  const user = { schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'], userName: trial.id, externalId: trial.id };
  const { id } = await trial.write('identity/scim/v2/Users', user, token);
  assert.equal(id, entityId);
  await trial.must(method, `identity/scim/v2/Users/${id}`, { body, token });
}

const DEACTIVATION = {
  schemas: ['urn:ietf:params:scim:api:messages:2.0:PatchOp'],
  Operations: [{ op: 'replace', path: 'active', value: false }],
};

/** It ends leases and a subscription with every method. */
export const DISABLE_ENTITY = {
  name: 'disabling the entity',
  apply: (trial, entityId) => trial.write(`identity/entity/id/${entityId}`, { disabled: true }),
  survivors: () => INHERENT.always,
};

export const WAYS = [
  { name: 'deleting the user or role', ...deleteGrant },
  { name: 'deleting the user or role, and creating it again', ...deleteGrant, restore: (trial) => trial.createGrant() },
  DISABLE_ENTITY,
  {
    name: 'deleting the entity',
    apply: (trial, entityId) => trial.must('DELETE', `identity/entity/id/${entityId}`),
    survivors: () => INHERENT.always,
  },
  {
    name: 'deactivating the user by SCIM',
    apply: (trial, entityId) => deprovision(trial, entityId, 'PATCH', DEACTIVATION),
    survivors: () => INHERENT.always,
  },
  {
    name: 'deleting the user by SCIM',
    apply: (trial, entityId) => deprovision(trial, entityId, 'DELETE'),
    survivors: () => INHERENT.always,
  },
  {
    name: 'disabling the auth method, and enabling it again',
    isPossible: ({ isAlwaysEnabled }) => !isAlwaysEnabled,
    apply: (trial) => trial.must('DELETE', `sys/${trial.mount}`),
    survivors: () => INHERENT.always,
    async restore(trial) {
      await trial.enable();
      await trial.createGrant();
    },
  },
  { name: 'removing a policy', apply: (trial) => trial.writeGrant(['app']), survivors: () => INHERENT.removedPolicy },
  { name: 'adding a policy', apply: (trial) => trial.writeGrant([...POLICIES, 'third']), survivors: () => EVERYTHING },
  { name: 'writing it again unchanged', apply: (trial) => trial.writeGrant(POLICIES), survivors: () => EVERYTHING },
];
