import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask } from '../../api/ask.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useSeal } from '../../session/cluster.ts';
import { count } from '../../words/time.ts';

/** Seals, after a confirmation that says what unsealing takes. */
export function SealServer(): ReactElement {
  const queries = useQueryClient();
  const { data: status } = useSeal();
  const [isConfirming, setConfirming] = useState(false);
  if (!status) return <Wait />;
  const seal = async (): Promise<void> => {
    await ask('POST sys/seal');
    say('Sealed the node.');
    await queries.invalidateQueries({ queryKey: ['seal'] });
  };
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
        <Question title="Seal this node?" action="Seal" takesAway act={seal} close={() => setConfirming(false)}>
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
