import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext } from '@coffer/sdk';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { locationOf } from './directory.ts';
import { RESOURCE_TYPES, SCHEMAS, SERVICE } from './schemas.ts';
import { ScimFault, answerScim, listAnswer, scimAnswer } from './scim-answer.ts';

const CORE = 'urn:ietf:params:scim:schemas:core:2.0';

interface Described {
  readonly id: string;
}

/** What there is to know of this server (RFC 7644, section 4). */
export function discoveryPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  const kinds: readonly (readonly [place: string, type: string, all: readonly Described[]])[] = [
    ['Schemas', 'Schema', SCHEMAS],
    ['ResourceTypes', 'ResourceType', RESOURCE_TYPES],
  ];
  const shown = (place: string, resourceType: string, one: Described, context: RequestContext) => ({
    schemas: [`${CORE}:${resourceType}`],
    ...one,
    meta: { resourceType, location: locationOf(deps, context, `${place}/${one.id}`) },
  });
  return [
    definePath('scim/v2/ServiceProviderConfig', {
      fields: {},
      help: { synopsis: 'Returns the supported SCIM 2.0 features.' },
      unauthenticated: true,
      read: {
        summary: 'Read the service provider configuration',
        handler: (_: null, __, context) =>
          scimAnswer({
            ...SERVICE,
            meta: {
              resourceType: 'ServiceProviderConfig',
              location: locationOf(deps, context, 'ServiceProviderConfig'),
            },
          }),
      },
    }),
    ...kinds.flatMap(([place, type, all]) => [
      definePath(`scim/v2/${place}`, {
        fields: {},
        help: { synopsis: `Lists the SCIM 2.0 ${place}.` },
        read: {
          summary: 'List the resources',
          handler: (_: null, __, context) =>
            listAnswer(
              all.map((one) => shown(place, type, one, context)),
              all.length,
            ),
        },
      }),
      definePath(`scim/v2/${place}/:id`, {
        fields: { id: field.name('ID of the resource.') },
        help: { synopsis: `Reads one of the SCIM 2.0 ${place}.` },
        read: {
          summary: 'Read a resource',
          handler: (_: null, { id }, context) =>
            answerScim(() => {
              const found = all.find((one) => one.id === id);
              if (!found) throw new ScimFault(404, `resource "${id}" not found`);
              return scimAnswer(shown(place, type, found, context));
            }),
        },
      }),
    ]),
  ];
}
