import type { ReactElement } from 'react';
import type { Review } from '../../approvals/use-review.ts';
import { lasts } from '../../words/time.ts';
import { Facts } from '../admin/table.tsx';

const listed = (names: readonly string[], empty: string): string => (names.length > 0 ? names.join(', ') : empty);
const lifetime = (seconds: number): string => (seconds > 0 ? lasts(seconds) : 'Unlimited');

/** The token that a request creates, after its role, inheritance and TTL limits. */
export const RequestedToken = ({ token }: { readonly token: NonNullable<Review['token']> }): ReactElement => (
  <section>
    <h2>Token</h2>
    <Facts
      facts={{
        Policies: listed(token.policies, 'None'),
        'Identity policies': listed(token.identity_policies, 'None'),
        Access: token.delegated ? "May exceed the requester's" : "At most the requester's",
        TTL: lifetime(token.ttl),
        'Maximum lifetime': lifetime(token.max_ttl),
        Renewable: token.renewable ? 'Yes' : 'No',
        ...(token.period > 0 && { Period: lasts(token.period) }),
        Parent: token.orphan ? "None: it outlives the requester's token" : "It ends with the requester's token",
        Type: token.type,
        Uses: token.num_uses > 0 ? String(token.num_uses) : 'Unlimited',
        'Bound CIDRs': listed(token.bound_cidrs, 'None'),
      }}
    />
  </section>
);
