import type { ReactElement } from 'react';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { ask, askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { notDone } from '../../../parts/not-done.ts';
import { say } from '../../../parts/said.tsx';

const [LEASES, REVOKE] = ['sys/leases', 'sys/leases/revoke'];

/** Users whose time is over, and whom the database did not remove. Nothing is shown where there are none. */
export function Unrevoked({ mount }: { readonly mount: string }): ReactElement | null {
  const queries = useQueryClient();
  const { may } = useCapabilities([LEASES, REVOKE]);
  const { data } = useQuery({
    queryKey: ['unrevoked'],
    enabled: may(LEASES, 'sudo') && may(LEASES, 'read'),
    queryFn: ({ signal }) => askData('GET sys/leases', { type: 'irrevocable', limit: 'none' }, { signal }),
  });
  const own = (data?.leases ?? []).filter(({ lease_id: id }) => id.startsWith(mount));
  if (own.length === 0) return null;
  const again = async (id: string): Promise<void> => {
    try {
      await ask('POST sys/leases/revoke', { lease_id: id, sync: true });
      say('Lease revoked.');
    } catch (error) {
      say(notDone('Not revoked.', error));
    }
    await queries.invalidateQueries({ queryKey: ['unrevoked'] });
  };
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
                {may(REVOKE, 'update') && (
                  <button type="button" className="link" aria-label={`Try again, ${id}`} onClick={() => void again(id)}>
                    Try again
                  </button>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
