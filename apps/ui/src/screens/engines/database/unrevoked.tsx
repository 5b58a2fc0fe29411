import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { RevokeLease } from '../../../parts/revoke-lease.tsx';

const LEASES = 'sys/leases';

/** Users whose time is over, and whom the database did not remove. Nothing is shown where there are none. */
export function Unrevoked({ mount }: { readonly mount: string }): ReactElement | null {
  const { may } = useCapabilities([LEASES]);
  const { data } = useQuery({
    queryKey: ['unrevoked'],
    enabled: may(LEASES, 'sudo') && may(LEASES, 'read'),
    queryFn: ({ signal }) => askData('GET sys/leases', { type: 'irrevocable', limit: 'none' }, { signal }),
  });
  const own = (data?.leases ?? []).filter(({ lease_id: id }) => id.startsWith(mount));
  if (own.length === 0) return null;
  return (
    <section>
      <h2 className="warn">Failed revocations</h2>
      <table>
        <thead>
          <tr>
            <th>Lease</th>
            <th>Error</th>
            <th>
              <span className="hide">Action</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {own.map(({ lease_id: id, error }) => (
            <tr key={id}>
              <th scope="row">{id.slice(mount.length)}</th>
              <td>{error}</td>
              <td className="n">
                <RevokeLease id={id} verb="Try again" label={`Try again, ${id}`} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
