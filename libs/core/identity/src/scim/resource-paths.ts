import { defineCorePath } from '@coffer/core-define-part';
import { field } from '@coffer/sdk';
import type { Fields, FieldValues, PathDeclaration } from '@coffer/sdk';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { selectionFields } from './attributes.ts';
import { Resources } from './resources.ts';
import type { ResourceKind } from './resources.ts';
import { answerScim } from './scim-answer.ts';
import { searchFields } from './search.ts';
import type { Searchable } from './search.ts';

/** The attributes of RFC 7643 and of extensions, in any case, and the compatibility flag of Entra ID. */
const protocolParameters = new RegExp(
  '^(schemas|id|externalId|meta|userName|name|displayName|nickName|profileUrl|title|userType|preferredLanguage|' +
    'locale|timezone|active|password|emails|phoneNumbers|ims|photos|addresses|groups|entitlements|roles|' +
    'x509Certificates|members|urn:.*|aadOptscim062020)$',
  'i',
);

const traits = { answerHeaders: ['location'], anyPatch: true, neverWrapped: true, protocolParameters };

/** The paths of a kind of resource (RFC 7644, section 3). */
export function resourcePaths<T extends Searchable, V, const F extends Fields>(
  deps: IdentityPathDeps,
  kind: ResourceKind<T, V, F>,
): readonly PathDeclaration<null>[] {
  const { place } = kind;
  const resources = new Resources(deps, kind);
  // The compiler cannot tell what handlers get of fields that it does not know.
  const ownFields: object = kind.fields;
  const own = (sent: object): FieldValues<F> => sent as FieldValues<F>;
  return [
    defineCorePath(`scim/v2/${place}`, {
      ...traits,
      fields: { ...ownFields, ...searchFields, ...selectionFields },
      help: { synopsis: `Lists or creates SCIM 2.0 ${place}.` },
      storedPaths: (sent, lookup) => resources.storedPaths(own(sent), {}, lookup),
      read: {
        summary: 'List matching resources',
        handler: (_: null, sent, context) => answerScim(() => resources.list(sent, context)),
      },
      update: {
        summary: 'Create a resource',
        handler: (_: null, sent, context) => answerScim(() => resources.create(own(sent), context)),
      },
    }),
    defineCorePath(`scim/v2/${place}/:id`, {
      ...traits,
      fields: {
        ...ownFields,
        ...selectionFields,
        id: field.name('ID of the entity or group.'),
        Operations: field.slice('Patch operations, each with `op`, `path` and `value`.', {
          default: [],
          usedBy: ['patch'],
        }),
      },
      help: { synopsis: `Reads, replaces, patches or deletes one of a SCIM client's ${place.toLowerCase()}.` },
      storedPaths: (sent, lookup) =>
        resources.storedPaths(own(sent), { id: sent.id, operations: sent.Operations }, lookup),
      read: {
        summary: 'Read a resource',
        handler: (_: null, sent, context) => answerScim(() => resources.read(sent.id, sent, context)),
      },
      update: {
        summary: 'Replace a resource',
        handler: (_: null, sent, context) => answerScim(() => resources.replace(sent.id, own(sent), context)),
      },
      patch: {
        summary: 'Patch a resource',
        handler: (_: null, { id, Operations }, context) => answerScim(() => resources.patch(id, Operations, context)),
      },
      delete: {
        summary: 'Delete a resource',
        handler: (_: null, { id }, context) => answerScim(() => resources.remove(id, context)),
      },
    }),
  ];
}
