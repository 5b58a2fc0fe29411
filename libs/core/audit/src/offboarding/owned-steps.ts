import type { CoreRequestContext } from '@coffer/core-api';
import { forbids } from '@coffer/core-authorizer';
import type { IncidentDeps } from '../incident/incident-service.ts';
import type { Person } from './person.ts';
import type { Step } from './removal.ts';

/** The sync destinations, associations and webhooks that a person owns. */
export async function ownedSteps(deps: IncidentDeps, context: CoreRequestContext, person: Person): Promise<Step[]> {
  const steps: Step[] = [];
  for (const part of [deps.sync(), deps.events()])
    for await (const owned of part.ownedBy(person.namespace, person.entityIds)) {
      const { type, namespace, name, path, readPath, removal } = owned;
      // Like the sync status, it does not name a secret that the caller's policies deny.
      const isHidden = readPath !== undefined && forbids(context, { namespace, path: readPath, operation: 'read' });
      const takeOver = `write ${path} with take_over=true`;
      const detail =
        type === 'sync-association'
          ? `removing it deletes its synced copies. To keep it, ${takeOver}, and its mount and secret_name`
          : `it is paused once their entity is disabled. To resume it, check where it sends, and ${takeOver}`;
      const row = { type, namespace, id: name, name: isHidden ? path : name, detail };
      if (removal) steps.push({ ...row, list: 'services', request: { ...removal, namespace } });
      else steps.push({ ...row, list: 'remaining' });
    }
  return steps;
}
