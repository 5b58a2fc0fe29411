import type { RequestContext } from '@coffer/sdk';
import { entityOfToken, idsOfEntity } from '../entities.ts';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { timeText } from '../describe.ts';
import { scimClients } from './records.ts';
import type { ScimClient } from './records.ts';
import { ScimFault } from './scim-answer.ts';

/** The directory that asks. @throws ScimFault 403 for others */
export async function directoryOf(context: RequestContext): Promise<ScimClient> {
  const tx = transactionOf(context);
  const entity = await entityOfToken(tx, context.caller?.entityId ?? '');
  const ids = new Set(entity ? idsOfEntity(entity) : []);
  const all = await scimClients.all(tx, context.request.namespace.id);
  const client = all.map(([, each]) => each).find(({ principalId }) => ids.has(principalId));
  if (!client) throw new ScimFault(403, 'the token does not belong to a SCIM client: see access_grant_principal');
  if (client.isDeleting) throw new ScimFault(403, 'the SCIM client is being deleted');
  return client;
}

/** The address of a resource. */
export const locationOf = ({ apiAddress }: IdentityPathDeps, context: RequestContext, path: string): string =>
  `${apiAddress}/v1/${context.request.namespace.path.replaceAll(/[%?#\P{ASCII}]/gu, encodeURIComponent)}identity/scim/v2/${path}`;

export const metaOf = (
  resourceType: string,
  location: string,
  { createdMs, updatedMs }: { readonly createdMs: number; readonly updatedMs: number },
): object => ({ resourceType, created: timeText(createdMs), lastModified: timeText(updatedMs), location });
