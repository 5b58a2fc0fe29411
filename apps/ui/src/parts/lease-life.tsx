import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { nowMs } from '../clock.ts';
import { lasts, moment } from '../words/time.ts';
import { notDone } from './not-done.ts';
import { say } from './said.tsx';
import { useNow } from './use-now.ts';

/** What an answer says of a credential that ends. */
export interface Lease {
  readonly lease_id: string;
  /** In seconds. */
  readonly lease_duration: number;
}

const REVOKE = 'sys/leases/revoke';

interface LeaseLifeProps {
  readonly lease: Lease;
  /** After it was revoked. */
  readonly ended: () => void;
}

/** How long a credential still lives, and the way to end it. */
export function LeaseLife({ lease, ended }: LeaseLifeProps): ReactElement {
  const [endMs] = useState(() => nowMs() + lease.lease_duration * 1000);
  const left = (endMs - useNow()) / 1000;
  const { may } = useCapabilities([REVOKE]);
  const revoke = async (): Promise<void> => {
    await ask('POST sys/leases/revoke', { lease_id: lease.lease_id, sync: true });
    say('Lease revoked.');
    ended();
  };
  return (
    <p className="read">
      {left > 0 ? `Expires in ${lasts(left)}, on ${moment(endMs)}.` : 'The lease has expired.'} Lease ID:{' '}
      <code>{lease.lease_id}</code>.{' '}
      {left > 0 && may(REVOKE, 'update') && (
        <button
          type="button"
          className="link"
          onClick={() => void revoke().catch((error: unknown) => say(notDone('Not revoked.', error)))}
        >
          Revoke now
        </button>
      )}
    </p>
  );
}
