import { defineCorePath } from '@coffer/core-define-part';
import { field, returns, schema } from '@coffer/sdk';
import type { Infer, PathDeclaration, ResponseOf } from '@coffer/sdk';
import { entityById } from './entities.ts';
import { groupById } from './group/groups.ts';
import { descendantMemberships, membershipOf } from './group/membership.ts';
import { ofNamespace, transactionOf } from './identity-paths.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import type { ParsedReader } from './reader.ts';
import type { IdentityService } from './identity-service.ts';
import { asOperation, pathsOfEntities, pathsOfGroups } from './stored-paths.ts';

interface Named {
  readonly id: string;
  readonly name: string;
}

/** An entity or a group, with the groups that have it as a member. */
interface Subject extends Named {
  readonly type: 'entity' | 'group';
  readonly namespaceId: string;
  readonly policies: readonly string[];
  readonly groupIds: readonly string[];
}

const byName = (a: Named, b: Named): number => (a.name < b.name ? -1 : 1);

const named = { id: schema.string('ID.'), name: schema.string('Name.') };

const grantsShape = {
  groups: schema.array('Its groups, the direct ones first.', {
    ...named,
    type: schema.enum('Group type.', ['internal', 'external']),
    scim_client_id: schema.string('The SCIM client that manages the group.').optional(),
    direct: schema.bool('Whether it is a direct member.'),
    via: schema.array('The subgroups through which it is a member.', named),
  }),
  policies: schema.array('Its policies.', {
    name: schema.string('Policy name.'),
    sources: schema.array('What has the policy.', { type: schema.string('entity or group.'), ...named }),
  }),
};

const accessShape = {
  ...grantsShape,
  namespaces: schema
    .array('Its groups and policies in descendant namespaces. Left out if there are none.', {
      namespace_path: schema.string('Full path of the namespace.'),
      ...grantsShape,
    })
    .optional(),
};

const groupAccessResponse = returns.data(accessShape);
const entityAccessResponse = returns.data({
  ...accessShape,
  enrolled_mfa_method_ids: schema.strings('The MFA methods for which the entity has a key.'),
});

/** Its groups and policies by namespace, each with where it comes from. */
async function describeAccess(
  { namespaces }: IdentityService,
  reader: ParsedReader,
  subject: Subject,
): Promise<Infer<typeof accessShape>> {
  const membership = await membershipOf(reader, subject);
  const direct = new Set(membership.direct);
  const all = [...membership.direct.toSorted(byName), ...membership.inherited.toSorted(byName)];
  const links = all.flatMap(({ id, name, parentIds }) => (parentIds ?? []).map((parent) => ({ parent, id, name })));
  const subgroups = Map.groupBy(links, ({ parent }) => parent);
  const byNamespace = Map.groupBy(all, ({ namespaceId }) => namespaceId);
  const grantsIn = (namespaceId: string, own: readonly Subject[]): Infer<typeof grantsShape> => {
    const groups = byNamespace.get(namespaceId) ?? [];
    const grants = [...own, ...groups.map((group) => ({ ...group, type: 'group' }))].flatMap(
      ({ type, id, name, policies }) => (policies ?? []).map((policy) => ({ policy, source: { type, id, name } })),
    );
    return {
      groups: groups.map((group) => ({
        id: group.id,
        name: group.name,
        type: group.type,
        ...(group.scim ? { scim_client_id: group.scim.clientId } : {}),
        direct: direct.has(group),
        via: (subgroups.get(group.id) ?? []).map(({ id, name }) => ({ id, name })),
      })),
      policies: [...Map.groupBy(grants, ({ policy }) => policy)]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, each]) => ({ name, sources: each.map(({ source }) => source) })),
    };
  };
  const below = (await descendantMemberships(namespaces, membership, subject)).map(({ namespace }) => ({
    namespace_path: namespace.path,
    ...grantsIn(namespace.id, []),
  }));
  return { ...grantsIn(subject.namespaceId, [subject]), ...(below.length > 0 && { namespaces: below }) };
}

/** `identity/entity/id/ID/access` and `identity/group/id/ID/access`. */
export function accessPaths({ service }: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    defineCorePath('entity/id/:id/access', {
      fields: { id: field.name('ID of the entity.') },
      help: {
        synopsis: "Reads an entity's groups and effective policies with their sources, and its MFA enrollment.",
        description: 'Tokens also have the policies that their auth method gave them. Those are not listed.',
      },
      storedPaths: async ({ id }, lookup) => asOperation('read', await pathsOfEntities([id], lookup)),
      harmless: 'reads',
      read: {
        summary: 'Read the effective access of an entity',
        response: entityAccessResponse,
        handler: async (_: null, { id }, context): Promise<ResponseOf<typeof entityAccessResponse> | undefined> => {
          const tx = transactionOf(context);
          const entity = ofNamespace(await entityById(tx, id), context);
          if (!entity) return undefined;
          const access = await describeAccess(service(), tx, { ...entity, type: 'entity' });
          const enrolled = await service().enrolledMethods(tx, context.request.namespace, entity);
          return { data: { ...access, enrolled_mfa_method_ids: enrolled } };
        },
      },
    }),
    defineCorePath('group/id/:id/access', {
      fields: { id: field.name('ID of the group.') },
      help: { synopsis: "Reads a group's parent groups and the policies that its members get, with their sources." },
      storedPaths: async ({ id }, lookup) => asOperation('read', await pathsOfGroups([id], lookup)),
      harmless: 'reads',
      read: {
        summary: 'Read the effective access of a group',
        response: groupAccessResponse,
        handler: async (_: null, { id }, context): Promise<ResponseOf<typeof groupAccessResponse> | undefined> => {
          const tx = transactionOf(context);
          const group = ofNamespace(await groupById(tx, id), context);
          if (!group) return undefined;
          const own = { policies: group.policies ?? [], groupIds: group.parentIds ?? [] };
          return { data: await describeAccess(service(), tx, { ...group, ...own, type: 'group' }) };
        },
      },
    }),
  ];
}
