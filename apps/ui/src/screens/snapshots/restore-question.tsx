import { useState } from 'react';
import type { ReactElement } from 'react';
import { Question } from '../../parts/question.tsx';
import { moment } from '../../words/time.ts';

interface RestoreQuestionProps {
  readonly takenMs: number;
  readonly isForced: boolean;
  /** Starts the restore, with these query parameters. */
  readonly restore: (query: Readonly<Record<string, string>>) => void;
  readonly close: () => void;
}

/** Confirms a restore. */
export function RestoreQuestion({ takenMs, isForced, restore, close }: RestoreQuestionProps): ReactElement {
  const [hold, setHold] = useState(false);
  const [skipsCheck, setSkipsCheck] = useState(false);
  return (
    <Question
      title={`Restore the cluster to ${moment(takenMs)}?`}
      action="Restore"
      takesAway
      act={() => {
        restore({ ...(hold && { hold: 'true' }), ...(skipsCheck && { skip_seal_check: 'true' }) });
        return Promise.resolve();
      }}
      close={close}
    >
      <p>
        All data written since then is lost on every node.{' '}
        {!isForced &&
          'Credentials that were revoked since then stay revoked. ' +
            'Replaced passwords stay replaced, and removed members stay removed.'}
        {isForced && ' If the snapshot has different keys, all nodes seal and need its key shares to unseal.'}
      </p>
      {isForced && (
        <>
          <p>The expiry of restored leases and scheduled rotations wait until you take over, on this page.</p>
          <label className="check">
            <input type="checkbox" checked={hold} onChange={(event) => setHold(event.target.checked)} />
            Restore in quarantine, for a drill
          </label>
          <label className="check">
            <input type="checkbox" checked={skipsCheck} onChange={(event) => setSkipsCheck(event.target.checked)} />
            Skip the seal check: I will configure the seal of the snapshot afterwards
          </label>
        </>
      )}
    </Question>
  );
}
