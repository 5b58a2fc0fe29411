import type { ReactElement } from 'react';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { Expiry } from './expiry.tsx';
import { notDone } from './not-done.ts';
import { say } from './said.tsx';
import type { Responses } from '@coffer/api-types';

/** What an answer says of a credential that ends. */
export type Lease = Pick<Responses['GET {database}/creds/{name}'], 'lease_id' | 'lease_duration'>;

const REVOKE = 'sys/leases/revoke';

interface LeaseLifeProps {
  readonly lease: Lease;
  /** After it was revoked. */
  readonly ended: () => void;
}

/** How long a credential still lives, and the way to end it. */
export function LeaseLife({ lease, ended }: LeaseLifeProps): ReactElement {
  const { may } = useCapabilities([REVOKE]);
  const revoke = async (): Promise<void> => {
    await ask('POST sys/leases/revoke', { lease_id: lease.lease_id, sync: true });
    say('Lease revoked.');
    ended();
  };
  return (
    <p className="read">
      <Expiry ttlSeconds={lease.lease_duration} /> Lease ID: <code>{lease.lease_id}</code>.{' '}
      {may(REVOKE, 'update') && (
        <button
          type="button"
          className="link danger"
          onClick={() => void revoke().catch((error: unknown) => say(notDone('Not revoked.', error)))}
        >
          Revoke now
        </button>
      )}
    </p>
  );
}
