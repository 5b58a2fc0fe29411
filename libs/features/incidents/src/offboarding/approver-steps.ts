import type { IncidentDeps } from '../incident-service.ts';
import type { Person } from './person.ts';
import type { Step } from './removal.ts';

/** The approver groups that the person leaves too small. It must run before their memberships end. */
export async function approverSteps({ approvers }: IncidentDeps, { entities }: Person): Promise<readonly Step[]> {
  const shortages = await Array.fromAsync(approvers().shortagesWithout(entities));
  return shortages.map(({ namespace, groupName, needed, remaining }) => {
    const effect =
      remaining === 0
        ? 'they are its last approver, so nobody can approve its requests'
        : `without them, only ${String(remaining)} of the ${String(needed)} required approvals can be given`;
    return { list: 'remaining', type: 'approver-group', namespace, name: groupName, detail: `${effect}: add a member` };
  });
}
