import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../api/capabilities.ts';
import { ago } from '../words/time.ts';
import { AUDIT_SEARCH, callerOf, searchAudit } from './audit-log.ts';
import { WhyLink } from './why-link.tsx';

const SHOWN_MAX = 8;
/** Sign-ins that failed are refused, too, and no rule is to blame for them. */
const ASKED = 40;

/** The last refusals, each with a way to the rule that did it. Nothing for who may not see the log. */
export function RecentRefusals(): ReactElement | null {
  const { may } = useCapabilities([AUDIT_SEARCH]);
  const { data } = useQuery({
    queryKey: ['audit', 'recent refusals'],
    queryFn: ({ signal }) => searchAudit({ outcome: 'refused' }, { limit: ASKED }, signal),
    enabled: may(AUDIT_SEARCH, 'sudo'),
    staleTime: 10_000,
  });
  const refused = (data?.entries ?? []).filter(({ entry }) => entry.auth).slice(0, SHOWN_MAX);
  if (refused.length === 0) return null;
  return (
    <>
      <h2>
        Recently denied{' '}
        <Link to="/audit" search={{ outcome: 'refused' }}>
          {' '}
          Show all{' '}
        </Link>
      </h2>
      <table>
        <thead>
          <tr>
            <th>Path</th>
            <th>Operation</th>
            <th>User</th>
            <th className="n">Time</th>
          </tr>
        </thead>
        <tbody>
          {refused.map((found) => {
            const { time, request } = found.entry;
            const path = <code>{request.path}</code>;
            return (
              <tr key={request.id}>
                <td>
                  <WhyLink found={found} instead={path}>
                    {path}
                  </WhyLink>
                </td>
                <td>{request.operation}</td>
                <td>{callerOf(found)}</td>
                <td className="n">{ago(time)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </>
  );
}
