import { assert, qualifiedName } from '@coffer/kernel';
import { RequestError, foldName } from '@coffer/sdk';
import { ROLE_ID } from '../trial/policy-edit.ts';
import type { Client } from './client.ts';
import { delegated, grantPath } from './inventory.ts';
import type { Inventory } from './inventory.ts';
import type { ReportBuilder } from './report-builder.ts';
import { requireReview } from './review-scope.ts';

interface Found {
  readonly name: string;
  readonly entityId: string;
  readonly inventory: Inventory;
  readonly clients: readonly Client[];
}

function clientsOfEntity({ clients, delegations }: Inventory, entityId: string): readonly Client[] {
  const pairs = [...delegations.values()].flatMap(({ agents, subjects }) =>
    agents.flatMap((agent) =>
      subjects
        .filter((subject) => (agent.entityId === entityId) !== (subject.entityId === entityId))
        .map((subject) => delegated(agent, subject)),
    ),
  );
  return [...clients.filter((client) => client.entityId === entityId), ...pairs];
}

/** Groups, agents, tokens and token roles are no people or logins, so `Clients.find` does not know their names. */
async function find(report: ReportBuilder, sent: string): Promise<Found> {
  const { principal, request } = report.caller;
  assert(principal !== undefined, 'a path that needs sudo has a caller');
  const own = await report.inventory(request.namespace);
  const spellings = [sent, qualifiedName(sent, request.namespace.path)];
  const others = own.clients.filter(
    ({ type, name, objects }) =>
      spellings.includes(name) && (['group', 'token', 'agent'].includes(type) || objects.includes(`auth/${name}`)),
  );
  const agentId = others.find(({ type }) => type === 'agent')?.entityId;
  if (others.length > 0)
    return {
      name: sent,
      entityId: agentId ?? '',
      inventory: own,
      clients: agentId ? clientsOfEntity(own, agentId) : others,
    };
  // A token that no login issued goes by its client name, such as `token-ci`. It never hides a user of that name.
  const unowned = own.clients.filter(({ type, login }) => type === 'token' && login === sent);
  if (unowned.length > 0 && !(await report.deps.clients().has(principal, request.namespace, sent)))
    return { name: sent, entityId: '', inventory: own, clients: unowned };
  const named = await report.deps.clients().find(principal, request.namespace, sent);
  const { name, namespace, entityId, grants } = named;
  requireReview(report, namespace);
  const inventory = namespace.id === request.namespace.id ? own : await report.inventory(namespace);
  const former = inventory.clients.filter(
    (one) =>
      one.type === 'token' && one.entityId !== entityId && named.displayNames.includes(foldName(one.token.displayName)),
  );
  if (entityId) {
    const hasRoleId = (await report.simulation.identity.entityOf({ entityId }, namespace))?.name === ROLE_ID;
    const shown = hasRoleId ? name.replace(/(?<=(^|\/)entity\/).*/s, entityId) : name;
    return { name: shown, entityId, inventory, clients: [...clientsOfEntity(inventory, entityId), ...former] };
  }
  const paths = grants.map(grantPath);
  const logins = inventory.clients.filter(({ objects: [path = ''] }) => paths.includes(path));
  const tokens = inventory.clients.filter(({ origin }) => logins.some((login) => login.name === origin));
  return { name, entityId: '', inventory, clients: [...new Set([...logins, ...tokens, ...former])] };
}

/**
 * Finds each way in which the client of a name authenticates. `shown` has those that the caller's policies do not hide.
 *
 * @throws RequestError `bad-request` for an unknown or ambiguous name; `permission-denied` if all of them are hidden
 */
export async function findNamed(
  report: ReportBuilder,
  name: string,
): Promise<Found & { readonly shown: readonly Client[] }> {
  const found = await find(report, name);
  const shown = found.clients.filter((client) => report.showsClient(client));
  if (shown.length === 0 && found.clients.length > 0) throw new RequestError('permission-denied');
  return { ...found, shown };
}
