import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import type { SealStatus } from '../../session/cluster.ts';
import { foundCluster } from '../../session/founding.ts';
import type { KeyWishes, NewKeys } from '../../session/founding.ts';
import { FoundingForm } from './founding-form.tsx';
import { Gate } from './gate.tsx';
import { NewKeysGate } from './new-keys-gate.tsx';
import { rememberWay } from './offered.ts';

interface NewClusterProps {
  readonly seal: SealStatus;
  /** Leads on to unsealing, or to signing in. */
  readonly goOn: () => void;
}

/** A node that belongs to no cluster yet, until a person has the keys of the one that begins here. */
export function NewCluster({ seal, goOn }: NewClusterProps): ReactElement {
  const queries = useQueryClient();
  const [keys, setKeys] = useState<NewKeys>();
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState<unknown>();
  const isRecovery = seal.recovery_seal;
  const begin = async (wishes: KeyWishes): Promise<void> => {
    setBusy(true);
    setFailure(undefined);
    try {
      setKeys(await foundCluster(wishes, isRecovery));
    } catch (error) {
      setFailure(error);
    } finally {
      await queries.invalidateQueries({ queryKey: ['seal'] });
      setBusy(false);
    }
  };
  const goOnWithKeys = (): void => {
    // A new cluster has no other way.
    rememberWay('');
    goOn();
  };
  if (keys) return <NewKeysGate keys={keys} isRecovery={isRecovery} goOn={goOnWithKeys} />;
  if (seal.initialized && !isBusy)
    return <BegunElsewhere isUnheard={failure instanceof ApiError && failure.status === 0} goOn={goOn} />;
  return (
    <Gate title="This node is not initialized" foot={`Version ${seal.version}`}>
      <p>
        Initialize a new cluster here. If this node is configured to join an existing cluster, do nothing: it joins
        automatically.
      </p>
      <FoundingForm isRecovery={isRecovery} isBusy={isBusy} error={failure} begin={begin} />
    </Gate>
  );
}

/** @param isUnheard this browser asked for it, too, and got no answer */
const BegunElsewhere = ({
  isUnheard,
  goOn,
}: {
  readonly isUnheard: boolean;
  readonly goOn: () => void;
}): ReactElement => (
  <Gate title="This cluster is already initialized">
    <p>Someone else initialized it. The key shares and the root token were shown to them, once.</p>
    {isUnheard && (
      <p className="refused" role="alert">
        Your request got no response. If nobody else initialized the cluster, its keys are lost: stop the node, remove
        its data, and initialize it again.
      </p>
    )}
    <button type="button" className="button primary big" onClick={goOn}>
      Continue
    </button>
  </Gate>
);
