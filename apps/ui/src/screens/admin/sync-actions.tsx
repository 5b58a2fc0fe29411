import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Question } from '../../parts/question.tsx';
import { RowAction } from './actions.tsx';
import type { Open } from './actions.tsx';
import { FOLDER } from './sync-status.ts';
import { useSyncWrites } from './use-sync-writes.ts';

/** It writes the destination, because setting an association again can rename its copies and change its owner. */
export function Retry({ id }: { readonly id: string }): ReactElement | false {
  const { may } = useCapabilities([FOLDER + id]);
  const { update } = useSyncWrites();
  return (
    may(FOLDER + id, 'update', 'patch') && (
      <ActionButton verb="Retry" of={id} act={() => update(id, {})} done={`Retrying ${id}.`} failed="Not retried." />
    )
  );
}

export function LostOwner({ id, lost, open }: Readonly<{ id: string; lost: Condition; open: Open }>): ReactElement {
  const path = lost.path === FOLDER + id ? id : `${id}/associations/set`;
  const what = path === id ? id : `the secrets of ${id}`;
  const { may } = useCapabilities([FOLDER + path]);
  const { send, update } = useSyncWrites();
  const body = { take_over: true };
  const act = (): Promise<void> => (path === id ? update(id, body) : send('POST', path, { body }));
  const question = (close: () => void): ReactElement => (
    <Question title={`Take over ${what}?`} action="Take over" act={act} done={`Took over ${what}.`} close={close}>
      <p>You become the owner. Check the target first, and replace credentials that the former owner knew.</p>
    </Question>
  );
  return (
    <p className="trouble">
      {lost.message}{' '}
      {may(FOLDER + path, 'update') && <RowAction verb="Take over" of={what} run={() => open(question)} />}
    </p>
  );
}
