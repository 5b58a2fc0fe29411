import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { Place } from '../../secrets/store.ts';
import { statusOf } from '../admin/sync-health.ts';
import type { Known } from './use-secret.ts';

const STATUS = 'sys/sync/associations/destinations';
const REFRESH_MS = 15_000;

interface SecretCopiesProps {
  readonly place: Place;
  readonly secret: Known;
  /** The status is read again when it changes. */
  readonly version: unknown;
}

/** Where a secret is synced to, if the token may see that. */
export function SecretCopies({ place, secret, version }: SecretCopiesProps): ReactElement | null {
  const mayBeSynced = keepsVersions(place.mount) && secret.mayRead && !secret.readNeeds;
  const { mayAtOnce } = useCapabilities(mayBeSynced ? [STATUS] : []);
  const source = { mount: place.mount.path.slice(0, -1), secret_name: place.path };
  const { data, error } = useQuery({
    queryKey: ['sync', 'copies', source, version],
    queryFn: ({ signal }) => askData('GET sys/sync/associations/destinations', source, { signal }),
    enabled: mayAtOnce(STATUS, 'read'),
    refetchInterval: ({ state }) => Object.keys(state.data?.associated_destinations ?? {}).length > 0 && REFRESH_MS,
  });
  if (error) return <p className="foot">Could not check for synced copies. {sentenceOf(error)}</p>;
  const rows = Object.entries(data?.associated_destinations ?? {});
  if (rows.length === 0) return null;
  return (
    <section aria-label="Sync destinations" className="dependents">
      <h2>Synced to</h2>
      {data?.paused_reason && <p className="warn">Paused: {data.paused_reason}.</p>}
      {rows.map(([destination, { external_names: names, sync_status: status, last_error: reason }]) => (
        <p key={destination}>
          <Link to="/sync" search={{ destination }}>
            {destination}
          </Link>{' '}
          <span className={reason ? 'bad' : undefined}>{statusOf(status)[1]}</span>
          <br />
          <code>{names.join(', ')}</code> {reason && <small>{reason}</small>}
        </p>
      ))}
    </section>
  );
}
