import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { entityById } from './entities.ts';
import { groupById } from './group/groups.ts';
import { membershipOf } from './group/membership.ts';
import { ofNamespace, transactionOf } from './identity-paths.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import type { ParsedReader } from './reader.ts';

interface Named {
  readonly id: string;
  readonly name: string;
}

/** An entity or a group, with the groups that have it as a member. */
interface Subject extends Named {
  readonly type: 'entity' | 'group';
  readonly policies: readonly string[];
  readonly groupIds: readonly string[];
}

const byName = (a: Named, b: Named): number => (a.name < b.name ? -1 : 1);

/** Its groups and policies, each with where it comes from. */
async function describeAccess(reader: ParsedReader, subject: Subject): Promise<Record<string, unknown>> {
  const { direct, inherited } = await membershipOf(reader, subject);
  const groups = [...direct.toSorted(byName), ...inherited.toSorted(byName)];
  const links = groups.flatMap(({ id, name, parentIds }) => (parentIds ?? []).map((parent) => ({ parent, id, name })));
  const subgroups = Map.groupBy(links, ({ parent }) => parent);
  const grants = [subject, ...groups.map((group) => ({ ...group, type: 'group' }))].flatMap(
    ({ type, id, name, policies }) => (policies ?? []).map((policy) => ({ policy, source: { type, id, name } })),
  );
  return {
    groups: groups.map((group, at) => ({
      id: group.id,
      name: group.name,
      type: group.type,
      ...(group.scim ? { scim_client_id: group.scim.clientId } : {}),
      direct: at < direct.length,
      via: (subgroups.get(group.id) ?? []).map(({ id, name }) => ({ id, name })),
    })),
    policies: [...Map.groupBy(grants, ({ policy }) => policy)]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, all]) => ({ name, sources: all.map(({ source }) => source) })),
  };
}

/** `identity/entity/id/ID/access` and `identity/group/id/ID/access`. */
export function accessPaths({ service }: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('entity/id/:id/access', {
      fields: { id: field.name('ID of the entity.') },
      help: {
        synopsis: "Reads an entity's groups and effective policies with their sources, and its MFA enrollment.",
        description: 'Tokens also have the policies that their auth method gave them. Those are not listed.',
      },
      read: {
        summary: 'Read the effective access of an entity',
        handler: async (_: null, { id }, context): Promise<Response | undefined> => {
          const tx = transactionOf(context);
          const entity = ofNamespace(await entityById(tx, id), context);
          if (!entity) return undefined;
          const access = await describeAccess(tx, { ...entity, type: 'entity' });
          const enrolled = await service().enrolledMethods(tx, context.request.namespace, entity);
          return { data: { ...access, enrolled_mfa_method_ids: enrolled } };
        },
      },
    }),
    definePath('group/id/:id/access', {
      fields: { id: field.name('ID of the group.') },
      help: { synopsis: "Reads a group's parent groups and the policies that its members get, with their sources." },
      read: {
        summary: 'Read the effective access of a group',
        handler: async (_: null, { id }, context): Promise<Response | undefined> => {
          const tx = transactionOf(context);
          const group = ofNamespace(await groupById(tx, id), context);
          if (!group) return undefined;
          const own = { policies: group.policies ?? [], groupIds: group.parentIds ?? [] };
          return { data: await describeAccess(tx, { ...group, ...own, type: 'group' }) };
        },
      },
    }),
  ];
}
