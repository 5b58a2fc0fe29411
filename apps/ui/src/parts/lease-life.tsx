import { useState } from 'react';
import type { ReactElement } from 'react';
import { Expiry } from './expiry.tsx';
import { RenewLease } from './renew-lease.tsx';
import { RevokeLease } from './revoke-lease.tsx';
import type { Responses } from '@coffer/api-types';

/** What an answer says of a credential that ends. */
export type Lease = Pick<Responses['GET {database}/creds/{name}'], 'lease_id' | 'lease_duration' | 'renewable'>;

interface LeaseLifeProps {
  readonly lease: Lease;
  /** After it was revoked. */
  readonly ended: () => void;
}

/** How long a credential still lives, and the ways to renew and end it. */
export function LeaseLife({ lease, ended }: LeaseLifeProps): ReactElement {
  const [renewals, setRenewals] = useState<readonly number[]>([]);
  return (
    <div className="read">
      <Expiry key={renewals.length} ttlSeconds={renewals.at(-1) ?? lease.lease_duration} /> Lease ID:{' '}
      <code>{lease.lease_id}</code>.{' '}
      {lease.renewable && (
        <RenewLease
          id={lease.lease_id}
          label="the lease"
          renewed={(ttlSeconds) => setRenewals([...renewals, ttlSeconds])}
        />
      )}{' '}
      <RevokeLease id={lease.lease_id} verb="Revoke now" revoked={ended} />
    </div>
  );
}
