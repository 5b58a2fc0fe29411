import type { CoreRequestContext } from '@coffer/core-api';
import { forbids } from '@coffer/core-authorizer';
import { ROTATIONS_PATH } from '@coffer/feature-kv-rotation';
import type { IncidentDeps } from '../incident-service.ts';
import type { Person } from './person.ts';
import type { Step } from './removal.ts';

/** The sync destinations, associations, webhooks and secret rotations that a person owns. */
export async function ownedSteps(deps: IncidentDeps, context: CoreRequestContext, person: Person): Promise<Step[]> {
  const steps: Step[] = [];
  for await (const owned of deps.hooks.ownedBy(person.namespace, person.entityIds)) {
    const { type, namespace, name, path, removal } = owned;
    const secretPath = owned.readPath ?? owned.writePath;
    // Like the sync status, it does not name a secret that the caller's policies deny.
    const isHidden = secretPath !== undefined && forbids(context, { namespace, path: secretPath, operation: 'read' });
    // The API path of a rotation contains that of its secret.
    const shownPath = isHidden && type === 'secret-rotation' ? `${ROTATIONS_PATH}…` : path;
    const takeOver = `write ${shownPath} with take_over=true`;
    const detail =
      type === 'sync-association'
        ? `removing it deletes its synced copies. To keep it, ${takeOver}, and its mount and secret_name`
        : `it is paused once their entity is disabled. To resume it, check where it sends, and ${takeOver}`;
    const advice = type === 'secret-rotation' ? ', and a new signing secret' : '';
    const row = { type, namespace, id: name, name: isHidden ? shownPath : name, detail: detail + advice };
    if (removal) steps.push({ ...row, list: 'services', request: { ...removal, namespace } });
    else steps.push({ ...row, list: 'remaining' });
  }
  return steps;
}
