import { badRequest, definePath, field } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, PathLookup } from '@coffer/sdk';
import { entityByAliasId, entityById, entityByName } from './entities.ts';
import { describeGroup } from './group/describe-group.ts';
import { groupByAlias, groupByAliasId, groupById, groupByName } from './group/groups.ts';
import type { StoredGroup } from './group/records.ts';
import { entityAnswer, ofNamespace, transactionOf } from './identity-paths.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import type { StoredEntity } from './records.ts';
import { entityResponse, groupResponse } from './responses.ts';
import { asOperation, pathsOf } from './stored-paths.ts';

const fields = {
  id: field.string('ID to look up.'),
  name: field.string('Name to look up.', { spelling: 'folded', asWritten: true }),
  alias_id: field.string('ID of an alias to look up.'),
  alias_name: field.string('Name of an alias to look up. Requires alias_mount_accessor.', {
    spelling: 'folded',
    asWritten: true,
  }),
  alias_mount_accessor: field.string("Accessor of the alias's auth mount."),
};
type Sent = FieldValues<typeof fields>;

interface Ways<T> {
  readonly byId: (id: string) => T;
  readonly byName: (name: string) => T;
  readonly byAliasId: (id: string) => T;
  readonly byAlias: (mountAccessor: string, name: string) => T;
}

/**
 * By the one thing that is sent.
 *
 * @returns undefined where all that was sent is empty: there is no such thing
 * @throws RequestError `bad-request` for none, for several, and for half an alias
 */
function lookUp<T>(sent: Sent, ways: Ways<T>): T | undefined {
  const { id, name, alias_id: aliasId, alias_name: aliasName, alias_mount_accessor: accessor } = sent;
  const given = [id, name, aliasId, aliasName, accessor].filter((value) => value !== undefined);
  if (given.length === 0) throw badRequest('query parameter not supplied');
  const count = given.filter(Boolean).length;
  if (count === 0) return undefined;
  if (count === 2 && aliasName && accessor) return ways.byAlias(accessor, aliasName);
  if (count > 1) throw badRequest('query parameter conflict; please supply distinct set of query parameters');
  if (id) return ways.byId(id);
  if (name) return ways.byName(name);
  if (aliasId) return ways.byAliasId(aliasId);
  throw badRequest("both 'alias_name' and 'alias_mount_accessor' needs to be set");
}

async function findEntity(deps: IdentityPathDeps, sent: Sent, context: PathLookup): Promise<StoredEntity | undefined> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const found = lookUp<Promise<StoredEntity | undefined>>(sent, {
    byId: async (id) => entityById(tx, id),
    byName: async (name) => entityByName(tx, namespaceId, name),
    byAliasId: async (id) => entityByAliasId(tx, namespaceId, id),
    byAlias: async (accessor, name) => (await deps.service().findAlias(tx, namespaceId, accessor, name))?.entity,
  });
  return ofNamespace(await found, context);
}

async function findGroup(sent: Sent, context: PathLookup): Promise<StoredGroup | undefined> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const found = lookUp<Promise<StoredGroup | undefined>>(sent, {
    byId: async (id) => groupById(tx, id),
    byName: async (name) => groupByName(tx, namespaceId, name),
    byAliasId: async (id) => groupByAliasId(tx, namespaceId, id),
    byAlias: async (accessor, name) => groupByAlias(tx, namespaceId, accessor, name),
  });
  return ofNamespace(await found, context);
}

export function lookupPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('lookup/entity', {
      fields,
      help: { synopsis: 'Finds an entity by ID, name or alias.' },
      storedPaths: async (sent, lookup) => asOperation('read', pathsOf('entity', await findEntity(deps, sent, lookup))),
      update: {
        summary: 'Look up an entity',
        runs: 'any',
        response: { ...entityResponse, optional: true },
        handler: async (_: null, sent, context) => entityAnswer(deps, await findEntity(deps, sent, context), context),
      },
    }),
    definePath('lookup/group', {
      fields,
      help: { synopsis: 'Finds a group by ID, name or alias.' },
      storedPaths: async (sent, lookup) => asOperation('read', pathsOf('group', await findGroup(sent, lookup))),
      update: {
        summary: 'Look up a group',
        runs: 'any',
        response: { ...groupResponse, optional: true },
        handler: async (_: null, sent, context) => {
          const group = await findGroup(sent, context);
          return group && { data: await describeGroup(deps.router(), transactionOf(context), group) };
        },
      },
    }),
  ];
}
