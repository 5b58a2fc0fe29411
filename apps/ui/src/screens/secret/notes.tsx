import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { nowMs } from '../../clock.ts';
import { expiryText } from '../../secrets/expiry-text.ts';
import type { Metadata, Place } from '../../secrets/store.ts';
import { ago } from '../../words/time.ts';

interface NotesProps {
  readonly metadata: Metadata;
  /** Where the session may change them. */
  readonly change: Place | undefined;
}

/** What people wrote beside a secret, and how long its versions live. */
export const Notes = ({ metadata, change }: NotesProps): ReactElement => (
  <>
    <h2>
      Metadata{' '}
      {change && (
        <Link
          to="/engine/$"
          params={{ _splat: change.mount.path }}
          search={{ at: 'metadata/{path}', name: change.path }}
          aria-label="Edit metadata"
        >
          {' '}
          Edit{' '}
        </Link>
      )}
    </h2>
    <dl className="notes">
      {Object.entries(metadata.custom_metadata ?? {}).map(([name, value]) => (
        <div key={name}>
          <dt>{name === 'expires_at' ? 'Expires' : name}</dt>
          <dd>{name === 'expires_at' ? expiryText(value, nowMs()) : value}</dd>
        </div>
      ))}
      <div>
        <dt>Created</dt>
        <dd>{ago(metadata.created_time)}</dd>
      </div>
      <div>
        <dt>Versions kept</dt>
        <dd>{metadata.max_versions === 0 ? 'mount default' : metadata.max_versions}</dd>
      </div>
      {metadata.delete_version_after !== '0s' && (
        <div>
          <dt>Delete versions after</dt>
          <dd>{metadata.delete_version_after}</dd>
        </div>
      )}
    </dl>
  </>
);
