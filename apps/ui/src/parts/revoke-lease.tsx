import type { ReactElement } from 'react';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { ActionButton } from './action-button.tsx';

const REVOKE = 'sys/leases/revoke';

interface RevokeLeaseProps {
  readonly id: string;
  /** The button's text. */
  readonly verb: string;
  /** Its accessible name. */
  readonly label?: string;
  readonly revoked?: () => void;
}

/** A button that revokes a lease after a question, if the token may. It waits until the credentials are removed. */
export function RevokeLease({ id, verb, label = verb, revoked }: RevokeLeaseProps): ReactElement | null {
  const { may } = useCapabilities([REVOKE]);
  if (!may(REVOKE, 'update')) return null;
  return (
    <ActionButton
      verb={verb}
      of={`the lease of ${id.slice(0, id.lastIndexOf('/'))}`}
      label={label}
      takesAway
      confirmVerb="Revoke"
      confirm={
        <p>
          The credentials of <code>{id}</code> stop working. This cannot be undone.
        </p>
      }
      act={() => ask('POST sys/leases/revoke', { lease_id: id, sync: true })}
      done="Lease revoked."
      failed="Not revoked."
      after={revoked}
    />
  );
}
