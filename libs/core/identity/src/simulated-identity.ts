import type { ListedGroup, SimulatedIdentity } from '@coffer/core-api';
import { mapInSlices } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { accessorOf, agents, ceilingOf, issuerProfiles } from './agents/records.ts';
import { entitiesById, entityOfToken, entityRegister } from './entities.ts';
import { saidTo, viewIn, viewOf } from './entity-view.ts';
import { groupByAlias, groupRegister, groupsById } from './group/groups.ts';
import type { KnownMemberships } from './group/known-memberships.ts';
import { NO_GROUPS, membershipOf } from './group/membership.ts';
import type { IdentityService } from './identity-service.ts';
import type { StoredEntity } from './records.ts';
import { formerOwner } from './scim/former-logins.ts';

const PAGE = 200;
/** Fills templates in the place of an ID or name that the first login will generate. */
const GENERATED = '~generated~';
const NEW_RECORD = { id: GENERATED, name: GENERATED, metadata: null, createdMs: 0, updatedMs: 0 };
const NEW_ENTITY = { ...NEW_RECORD, policies: [], disabled: false, aliases: [], groupIds: [], version: 0 };

const joined = (entity: StoredEntity | undefined, groups: readonly ListedGroup[]): Partial<StoredEntity> => ({
  ...entity,
  groupIds: [...new Set([...(entity?.groupIds ?? []), ...groups.map(({ id }) => id)])],
  aliasVersions: {
    ...entity?.aliasVersions,
    ...Object.fromEntries(
      groups.flatMap(({ id, aliasVersion }) => (aliasVersion ? [[id, aliasVersion] as const] : [])),
    ),
  },
});

/** See `SimulatedIdentity`. */
export function simulatedIdentity(service: IdentityService, memberships: KnownMemberships): SimulatedIdentity {
  const { reader } = service;
  const simulated = new Map<string, StoredEntity>();
  const add = (namespace: NamespaceRef, entity: Partial<StoredEntity>): string => {
    const id = `~${String(simulated.size)}`;
    simulated.set(id, { ...NEW_ENTITY, namespaceId: namespace.id, ...entity });
    return id;
  };
  return {
    resolve(token) {
      const entity = simulated.get(token.entityId);
      return entity ? service.resolveAnew(entity, membershipOf(reader, entity)) : service.resolve(token);
    },
    entityOf(token, namespace) {
      const entity = simulated.get(token.entityId);
      return entity ? viewIn(reader, entity, namespace.id, saidTo(token)) : service.entityOf(token, namespace);
    },
    versionOf: (entityId, namespace) => (simulated.has(entityId) ? '' : service.versionOf(entityId, namespace)),
    async *entities({ id }) {
      for await (const ids of entityRegister.batches(reader, id, 'id', PAGE))
        for (const entity of await entitiesById(reader, ids)) yield viewOf(entity, NO_GROUPS, (one) => one.metadata);
    },
    async *groups({ id }) {
      for await (const ids of groupRegister.batches(reader, id, 'id', PAGE)) yield* await groupsById(reader, ids);
    },
    agents: async ({ id }) => ({
      issuers: (await issuerProfiles.all(reader, id))
        .filter(([, { isEnabled }]) => isEnabled)
        .map(([, one]) => ({ accessor: accessorOf(id, one.id), policies: one.hasNoDefaultPolicy ? [] : ['default'] })),
      agents: (await agents.all(reader, id)).map(([, agent]) => ({ ...agent, ceiling: ceilingOf(agent) })),
    }),
    async login(namespace, claim, groupAliases = []) {
      const { mountAccessor, name } = claim;
      const known = await service.findAlias(reader, namespace.id, mountAccessor, name);
      const found = await mapInSlices(groupAliases, (one) => groupByAlias(reader, namespace.id, mountAccessor, one));
      const groups = found.filter((group) => group !== undefined);
      if (known) {
        const { entity } = known;
        return {
          entityId: groups.length > 0 ? add(namespace, joined(entity, groups)) : entity.id,
          storedId: entity.id,
        };
      }
      const alias = { ...NEW_RECORD, ...claim, name: service.spelled(mountAccessor, name), local: false };
      const user = await service.userWithoutAlias(reader, mountAccessor, name, namespace);
      const disabled = user?.disabled === true || (await formerOwner(reader, namespace.id, alias)) !== undefined;
      const entityId = add(namespace, {
        ...joined(user, groups),
        disabled,
        aliases: [...(user?.aliases ?? []), alias],
      });
      return { entityId, storedId: user?.id ?? '' };
    },
    member: (namespace, groups, alias) =>
      add(namespace, {
        ...joined(undefined, groups),
        aliases: alias ? [{ ...NEW_RECORD, ...alias, customMetadata: null, local: false }] : [],
      }),
    async sourcesOf(entityId) {
      const entity = entityId && (simulated.get(entityId) ?? (await entityOfToken(reader, entityId)));
      return entity ? { ...(await memberships.of(entity)), policies: entity.policies } : NO_GROUPS;
    },
  };
}
