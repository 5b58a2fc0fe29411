import type { ReactElement } from 'react';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { lasts } from '../words/time.ts';
import { ActionButton } from './action-button.tsx';

const RENEW = 'sys/leases/renew';

interface RenewLeaseProps {
  readonly id: string;
  readonly label: string;
  readonly renewed?: (ttlSeconds: number) => void;
}

/** A button that renews a lease, if the token may. */
export function RenewLease({ id, label, renewed }: RenewLeaseProps): ReactElement | null {
  const { may } = useCapabilities([RENEW]);
  if (!may(RENEW, 'update')) return null;
  return (
    <ActionButton
      verb="Renew"
      of={label}
      act={() => ask('POST sys/leases/renew', { lease_id: id })}
      done={({ lease_duration: ttlSeconds }) => `Lease renewed for ${lasts(ttlSeconds)}.`}
      failed="Not renewed."
      after={({ lease_duration: ttlSeconds }) => renewed?.(ttlSeconds)}
    />
  );
}
