/* Access of a `persist_app` principal that its role has no record of, as after a snapshot restore. */
import { CloudFailure, objectOf, textOf } from '@coffer/cloud-client';
import type { JsonObject } from '@coffer/cloud-client';
import type { Warn } from '@coffer/sdk';
import { ASSIGNMENTS, pathOf } from './api.ts';
import type { Tenant } from './azure.ts';
import type { AzureRole, Principal } from './role.ts';

const REMEDY = 'which the role does not manage: its credentials have that access until you remove it in Azure';

/** For `catch`. A failed read must not keep an operator from narrowing a role. */
const warnOfFailure =
  (warn: Warn, consequence: string) =>
  (error: unknown): undefined => {
    if (!(error instanceof CloudFailure)) throw error;
    warn(`${consequence}: ${error.message}`);
  };

const guidOf = (id: string): string | undefined => pathOf(id.toLowerCase()).at(-1);

/** The list of a subscription includes the assignments above and below it. */
function scopesToList({ subscriptionId }: Tenant, azureRoles: readonly AzureRole[]): ReadonlySet<string> {
  const paths = azureRoles.map(({ scope }) => pathOf(scope.toLowerCase()));
  if (subscriptionId) paths.push(['subscriptions', subscriptionId.toLowerCase()]);
  return new Set(paths.map((path) => (path[0] === 'subscriptions' ? path.slice(0, 2) : path).join('/')));
}

/** @param azureRoles their subscriptions are searched, as is the mount's @throws RequestError */
export async function warnOfAssignments(
  tenant: Tenant,
  principal: Principal,
  azureRoles: readonly AzureRole[],
  warn: Warn,
): Promise<void> {
  const { resourceManager } = tenant;
  const subject = `service principal ${principal.id}`;
  const known = new Set(principal.objects.map(({ id }) => guidOf(id)));
  for (const scope of scopesToList(tenant, azureRoles)) {
    const assignments = await resourceManager
      .list([...pathOf(scope), ...ASSIGNMENTS], 'principalId', principal.id)
      .catch(warnOfFailure(warn, `the role assignments of ${subject} in /${scope} are unknown`));
    for (const assignment of assignments ?? []) {
      const id = textOf(assignment.id);
      if (known.has(guidOf(id))) continue;
      known.add(guidOf(id));
      const definitionId = textOf(objectOf(assignment.properties).roleDefinitionId);
      const definition = await resourceManager
        .call('GET', pathOf(definitionId))
        .catch(warnOfFailure(warn, 'the name of an Azure role is unknown'));
      const name = textOf(objectOf(definition?.properties).roleName) || definitionId;
      warn(`${subject} has an assignment of '${name}' (${id}), ${REMEDY}`);
    }
  }
}

/** @throws RequestError */
export async function warnOfMemberships(
  { id, objects }: Principal,
  listing: Promise<readonly JsonObject[]>,
  warn: Warn,
): Promise<void> {
  const groups = await listing.catch(warnOfFailure(warn, `the memberships of service principal ${id} are unknown`));
  for (const group of groups ?? [])
    if (!objects.some(({ grant }) => grant === group.id))
      warn(`service principal ${id} is a member of '${textOf(group.displayName)}' (${textOf(group.id)}), ${REMEDY}`);
}
