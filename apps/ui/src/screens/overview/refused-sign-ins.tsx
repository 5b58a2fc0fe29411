import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { AUDIT_SEARCH, searchAudit } from '../../audit/audit-log.ts';
import { nowMs } from '../../clock.ts';
import { ago, count, moment } from '../../words/time.ts';

const DAY_MS = 86_400_000;
const COUNTED_MAX = 100;
const SIGN_INS = { path: 'auth/*', outcome: 'refused' } as const;

/** How many sign-ins failed lately, for who may see the audit log. One page of it is looked at, which is cheap. */
export function RefusedSignIns(): ReactElement | null {
  const { may } = useCapabilities([AUDIT_SEARCH]);
  const { data } = useQuery({
    queryKey: ['audit', 'refused sign-ins'],
    queryFn: ({ signal }) => {
      const since = new Date(nowMs() - DAY_MS).toISOString();
      return searchAudit({ ...SIGN_INS, since }, { limit: COUNTED_MAX }, signal);
    },
    enabled: may(AUDIT_SEARCH, 'sudo'),
    staleTime: 60_000,
  });
  // Browsers without a session are refused at the door when they ask for it: nobody tried to sign in.
  const refused = (data?.entries ?? []).filter(({ entry }) => !entry.auth && entry.type === 'response');
  const [last] = refused;
  if (!data || !last) return null;
  const from = last.entry.request.remote_address;
  return (
    <div>
      <h2>Failed sign-ins</h2>
      <p className="read">
        <Link to="/audit" search={SIGN_INS}>
          {count(refused.length, 'sign-in')}
        </Link>{' '}
        {data.searched_back_to ? `since ${moment(data.searched_back_to)}` : 'in the last 24 hours'}. The last one came{' '}
        {ago(last.entry.time)}
        {from && ` from ${from}`}.
      </p>
    </div>
  );
}
