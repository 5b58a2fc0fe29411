import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask } from '../api/ask.ts';
import { useCapabilities } from '../api/capabilities.ts';
import { Expiry } from './expiry.tsx';
import { notDone } from './not-done.ts';
import { RenewLease } from './renew-lease.tsx';
import { say } from './said.tsx';
import type { Responses } from '@coffer/api-types';

/** What an answer says of a credential that ends. */
export type Lease = Pick<Responses['GET {database}/creds/{name}'], 'lease_id' | 'lease_duration' | 'renewable'>;

const REVOKE = 'sys/leases/revoke';

interface LeaseLifeProps {
  readonly lease: Lease;
  /** After it was revoked. */
  readonly ended: () => void;
}

/** How long a credential still lives, and the ways to renew and end it. */
export function LeaseLife({ lease, ended }: LeaseLifeProps): ReactElement {
  const queries = useQueryClient();
  const [renewals, setRenewals] = useState<readonly number[]>([]);
  const { may } = useCapabilities([REVOKE]);
  const revoke = async (): Promise<void> => {
    await ask('POST sys/leases/revoke', { lease_id: lease.lease_id, sync: true });
    say('Lease revoked.');
    ended();
    await queries.invalidateQueries({ queryKey: ['dependents'] });
  };
  return (
    <p className="read">
      <Expiry key={renewals.length} ttlSeconds={renewals.at(-1) ?? lease.lease_duration} /> Lease ID:{' '}
      <code>{lease.lease_id}</code>.{' '}
      {lease.renewable && (
        <RenewLease
          id={lease.lease_id}
          label="the lease"
          renewed={(ttlSeconds) => setRenewals([...renewals, ttlSeconds])}
        />
      )}{' '}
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
