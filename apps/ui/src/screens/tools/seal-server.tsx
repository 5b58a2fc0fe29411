import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { Question } from '../../parts/question.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useSeal } from '../../session/cluster.ts';
import { count } from '../../words/time.ts';

/** Seals, after a confirmation that says what unsealing takes. */
export function SealServer(): ReactElement {
  const { data: status } = useSeal();
  const [isConfirming, setConfirming] = useState(false);
  if (!status) return <Wait />;
  return (
    <div className="form">
      <p>
        Sealing makes one node discard its keys and stop serving: the one that responds at <code>{location.host}</code>.
        To close a cluster, seal each node at its own address.
      </p>
      <p>
        <button type="button" className="button danger" onClick={() => setConfirming(true)}>
          Seal this node
        </button>
      </p>
      {isConfirming && (
        <Question
          title="Seal this node?"
          action="Seal"
          takesAway
          act={() => ask('POST sys/seal')}
          done="Sealed the node."
          close={() => setConfirming(false)}
        >
          <p>
            Unless other nodes can serve without it, all clients lose access. Unsealing takes{' '}
            {status.recovery_seal ? 'a restart of the node, or the recovery keys' : count(status.t, 'unseal key share')}
            .
          </p>
        </Question>
      )}
    </div>
  );
}
