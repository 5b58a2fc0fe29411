import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { lasts } from '../words/time.ts';
import { notDone } from './not-done.ts';
import { say } from './said.tsx';

const RENEW = 'sys/leases/renew';

interface RenewLeaseProps {
  readonly id: string;
  readonly label: string;
  readonly renewed?: (ttlSeconds: number) => void;
}

/** A button that renews a lease, if the token may. */
export function RenewLease({ id, label, renewed }: RenewLeaseProps): ReactElement | null {
  const queries = useQueryClient();
  const { may } = useCapabilities([RENEW]);
  const renew = async (): Promise<void> => {
    const { lease_duration: ttlSeconds, warnings } = await ask('POST sys/leases/renew', { lease_id: id });
    say([`Lease renewed for ${lasts(ttlSeconds)}.`, ...(warnings ?? [])].join(' '));
    renewed?.(ttlSeconds);
    await queries.invalidateQueries({ queryKey: ['dependents'] });
  };
  if (!may(RENEW, 'update')) return null;
  return (
    <button
      type="button"
      className="link"
      aria-label={`Renew ${label}`}
      onClick={() => void renew().catch((error: unknown) => say(notDone('Not renewed.', error)))}
    >
      Renew
    </button>
  );
}
