import { IDS_MAX, badRequest, definePath, field, listResponse, pageFields, returns } from '@coffer/sdk';
import type { PathDeclaration, RequestContext } from '@coffer/sdk';
import { transactionOf } from '../../identity-paths.ts';
import { withAlways } from '../../named-records.ts';
import { ALLOW_ALL, assignments, oidcClients } from './records.ts';
import type { Assignment } from './records.ts';
import { assignmentResponse } from '../responses.ts';

const EVERYBODY: Assignment = { entityIds: ['*'], groupIds: ['*'] };

async function find(name: string, context: RequestContext): Promise<Assignment | undefined> {
  if (name === ALLOW_ALL) return EVERYBODY;
  return assignments.get(transactionOf(context), context.request.namespace.id, name);
}

async function remove(name: string, context: RequestContext): Promise<undefined> {
  if (name === ALLOW_ALL) throw badRequest(`deletion of assignment "${name}" not allowed`);
  const tx = transactionOf(context);
  const clients = await oidcClients.all(tx, context.request.namespace.id);
  const users = clients.filter(([, client]) => client.assignments.includes(name)).map(([client]) => client);
  if (users.length > 0)
    throw badRequest(
      `unable to delete assignment "${name}" because it is currently referenced by these clients: ${users.join(', ')}`,
    );
  assignments.delete(tx, context.request.namespace.id, name);
}

const unique = (ids: readonly string[]): readonly string[] => [...new Set(ids)].sort();

export const assignmentPaths: readonly PathDeclaration<null>[] = [
  definePath('oidc/assignment', {
    fields: pageFields,
    help: { synopsis: 'Lists assignments, which define who may authenticate with a client.' },
    list: {
      summary: 'List assignments',
      response: returns.keys,
      handler: async (_: null, page, context) =>
        listResponse(
          await withAlways(assignments, transactionOf(context), context.request.namespace.id, ALLOW_ALL, page),
        ),
    },
  }),
  definePath('oidc/assignment/:name', {
    fields: {
      name: field.name('Name of the assignment.', { word: true }),
      entity_ids: field.commaStrings('IDs of entities that may log in.', { itemsMax: IDS_MAX }),
      group_ids: field.commaStrings('IDs of groups whose members may log in.'),
    },
    help: {
      synopsis: 'Reads, creates, updates or deletes an assignment, which defines who may authenticate with a client.',
    },
    exists: async (_: null, { name }, context) => (await find(name, context)) !== undefined,
    read: {
      summary: 'Read an assignment',
      response: assignmentResponse,
      handler: async (_: null, { name }, context) => {
        const found = await find(name, context);
        return found && { data: { entity_ids: found.entityIds, group_ids: found.groupIds } };
      },
    },
    update: {
      summary: 'Create or update an assignment',
      response: returns.empty,
      handler: async (_: null, sent, context): Promise<undefined> => {
        if (sent.name === ALLOW_ALL) throw badRequest(`modification of assignment "${sent.name}" not allowed`);
        const before = await find(sent.name, context);
        assignments.put(transactionOf(context), context.request.namespace.id, sent.name, {
          entityIds: unique(sent.entity_ids ?? before?.entityIds ?? []),
          groupIds: unique(sent.group_ids ?? before?.groupIds ?? []),
        });
      },
    },
    delete: {
      summary: 'Delete an assignment',
      response: returns.empty,
      handler: (_: null, { name }, context) => remove(name, context),
    },
  }),
];
