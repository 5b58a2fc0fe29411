/* The settings and the status of rotations. */
import { coreContext, detailedList, detailedListFields } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { isoTime } from '@coffer/kernel';
import { returns, schema } from '@coffer/sdk';
import type { OtherPath, PathDeclaration } from '@coffer/sdk';
import { ROTATIONS_PATH } from './secret-rotations.ts';
import { PATH_FIELD, findRotation, isDenied, secretAt } from './requested-secret.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationService } from './rotation-service.ts';
import type { Rotation } from './rotation.ts';
import { setRotation } from './set-rotation.ts';
import { SETTINGS_FIELDS } from './settings.ts';
import { describeRotation, rotationShape } from './status.ts';

const listPath = defineCorePath('secrets/rotations', {
  fields: detailedListFields,
  help: { synopsis: 'Lists the KV secrets of the namespace that have a rotation.' },
  rootNamespaceOnly: false,
  checksOtherPaths: true,
  list: {
    summary: 'List rotations',
    response: returns.keyInfo(rotationShape),
    handler: async (service: RotationService, fields, context) => {
      const entries = [];
      for await (const rotation of service.store.in(context.request.namespace.id)) {
        const secret = await RotatedSecret.of(service.deps, rotation);
        if (!isDenied(coreContext(context), secret)) entries.push({ name: secret.path, secret, rotation });
      }
      const describe = ({ secret, rotation }: { secret: RotatedSecret; rotation: Rotation }) =>
        describeRotation(service, secret, rotation, coreContext(context));
      return detailedList({ folder: ROTATIONS_PATH, entries, describe }, fields, context);
    },
  },
});

/** Says what unsetting leaves at the provider. */
function* noticesOf({ current, formerValues }: Rotation): Iterable<string> {
  if (current) yield `The secret keeps its values, and the ID ${current.id} is not revoked.`;
  const last = formerValues.toSorted((one, other) => one.revokeMs - other.revokeMs).at(-1);
  if (last)
    yield `The rotation stays listed until its former values are revoked or dismissed. The last overlap ends at ${isoTime(last.revokeMs)}.`;
}

const rotationPath = defineCorePath('secrets/rotations/:path+', {
  fields: { path: PATH_FIELD, ...SETTINGS_FIELDS },
  help: {
    synopsis: 'Reads, sets or unsets the rotation of a KV secret.',
    description:
      'Coffer posts signed create, test and revoke actions to the endpoint, and writes the values as a new version. ' +
      "Setting it also requires the right to write the secret, and that write's MFA and approval.",
  },
  sudo: ['create', 'update', 'delete'],
  rootNamespaceOnly: false,
  checksOtherPaths: true,
  whileLocked: ({ operation }) => operation === 'delete',
  harmless: 'reads',
  alsoNeeds: 'access to the secret: update on its data to set a rotation, and otherwise no rule that denies it',
  auditPublicFields: ['keys', 'period', 'overlap', 'current_id'],
  storedPaths: async ({ path }, { request }, service: RotationService) => {
    const secret = secretAt(service, request.namespace, path);
    if (!secret) return [];
    const write: OtherPath = {
      path: `/${secret.apiPath}`,
      operation: 'update',
      onlyFor: ['create', 'update'],
      onlyParameters: [],
      obeys: 'restrictions',
    };
    return Promise.resolve([write]);
  },
  exists: async (service: RotationService, { path }, context) => {
    const secret = secretAt(service, context.request.namespace, path);
    return (
      secret !== undefined && (await service.store.at(secret.source, coreContext(context).transaction)) !== undefined
    );
  },
  read: {
    summary: 'Read a rotation and its status',
    response: returns.data(rotationShape),
    handler: async (service: RotationService, { path }, context) => {
      const found = await findRotation(service, context, path);
      return found && { data: await describeRotation(service, ...found, coreContext(context)) };
    },
  },
  update: {
    summary: 'Set a rotation; omitted fields are unchanged',
    rejectsUnknown: true,
    response: returns.data({ secret: schema.string('The signing secret, if it was generated.') }, { optional: true }),
    handler: async (service: RotationService, { path, ...sent }, context) => {
      const secret = await setRotation(service, coreContext(context), path, sent);
      return secret === undefined ? undefined : { data: { secret } };
    },
  },
  delete: {
    summary: 'Unset a rotation; former values are still revoked',
    response: returns.empty,
    handler: async (service: RotationService, { path }, context): Promise<undefined> => {
      const [, rotation] = (await findRotation(service, context, path)) ?? [];
      if (!rotation) return;
      const unset = { ...rotation, isUnset: true, failure: undefined };
      await service.store.put(coreContext(context).transaction, rotation, unset);
      for (const notice of noticesOf(rotation)) context.warn(notice);
    },
  },
});

export const rotationPaths: readonly PathDeclaration<RotationService>[] = [listPath, rotationPath];
