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

/** Confirms a restore. For another cluster's snapshot, the operator must choose whether to hold it. */
export function RestoreQuestion({ takenMs, isForced, restore, close }: RestoreQuestionProps): ReactElement {
  const [hold, setHold] = useState<boolean>();
  const [skipsCheck, setSkipsCheck] = useState(false);
  return (
    <Question
      title={`Restore the cluster to ${moment(takenMs)}?`}
      action="Restore"
      takesAway
      isReady={!isForced || hold !== undefined}
      act={() => {
        restore({ ...(hold && { hold: 'true' }), ...(skipsCheck && { skip_seal_check: 'true' }) });
        return Promise.resolve();
      }}
      close={close}
    >
      <p>
        All data written since then is lost on every node. Tokens that were revoked since then become valid again.
        {isForced && ' If the snapshot has different keys, all nodes seal and need its key shares to unseal.'}
      </p>
      {isForced && (
        <>
          <p>
            Without quarantine, this cluster revokes the leases that have expired in the snapshot, and rotates its
            passwords. That breaks the credentials of the original cluster.
          </p>
          <label className="check">
            <input type="radio" name="hold" checked={hold === true} onChange={() => setHold(true)} />
            Restore in quarantine: the original cluster is still in use
          </label>
          <label className="check">
            <input type="radio" name="hold" checked={hold === false} onChange={() => setHold(false)} />
            Restore without quarantine: this cluster replaces the original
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
