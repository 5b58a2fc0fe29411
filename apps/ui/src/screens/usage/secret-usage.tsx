import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { askData } from '../../api/ask.ts';
import { count } from '../../words/time.ts';
import { Section, SyncedCopies } from '../incident/report-tables.tsx';
import { DialogButton } from './dialog-button.tsx';
import { UsageReport, timeText, useMayReport } from './usage-report.tsx';

/** The readers of a secret. @param path with its mount */
export function SecretReaders({ path }: { readonly path: string }): ReactElement | null {
  if (!useMayReport('secret-readers')) return null;
  return (
    <div className="foot">
      <DialogButton label="Readers" title={`Readers of ${path}`}>
        {() => (
          <UsageReport load={(period) => askData('POST sys/internal/audit/secret-readers', { path, ...period })}>
            {({ readers, changed_time: changed, complete, synced_copies: copies = [] }) => (
              <>
                <p>
                  {count(readers.length, 'reader')}, {readers.filter(({ stale }) => stale).length} without the current
                  value.
                  {!complete && ' There may be more.'}
                  {changed !== null && ` Last change: ${timeText(changed)}.`}
                </p>
                <SyncedCopies secrets={[{ path, synced_copies: copies }]} />
                <Section
                  title="Readers"
                  rows={readers}
                  columns={[
                    [
                      'Client',
                      (row) => (
                        <>
                          {row.client_name ?? row.display_name}
                          <small>{row.entity_id}</small>
                        </>
                      ),
                    ],
                    ['Address', (row) => row.remote_address, 'wide'],
                    ['Reads', (row) => row.reads, 'wide'],
                    ['Last read', (row) => timeText(row.last_read_time)],
                    ['Version', (row) => row.version ?? '–', 'wide'],
                    ['Value', (row) => (row.stale ? <span className="warn">Stale</span> : 'Current')],
                  ]}
                />
              </>
            )}
          </UsageReport>
        )}
      </DialogButton>
    </div>
  );
}

/** The secrets of a folder that nobody read. @param path with its mount */
export function UnreadSecrets({ path }: { readonly path: string }): ReactElement | null {
  if (!useMayReport('unread-secrets')) return null;
  return (
    <DialogButton label="Unread secrets" title={`Unread secrets in ${path}`}>
      {() => (
        <UsageReport
          load={(period) => askData('POST sys/internal/audit/unread-secrets', { path, limit: 10_000, ...period })}
        >
          {({ secrets, next }) => (
            <>
              <p>
                {count(secrets.length, 'secret')} without a recorded read, among those that you may see.
                {next !== null && ' There are more: open a folder, or run "coffer kv unread".'}
              </p>
              <SyncedCopies secrets={secrets} />
              <Section
                title="Secrets"
                rows={secrets}
                columns={[
                  [
                    'Path',
                    (row) => (
                      <Link to="/secret/$" params={{ _splat: row.path }}>
                        <code>{row.path}</code>
                      </Link>
                    ),
                  ],
                  ['Last change', (row) => timeText(row.changed_time), 'wide'],
                  ['Unread since', (row) => timeText(row.unread_since)],
                ]}
              />
            </>
          )}
        </UsageReport>
      )}
    </DialogButton>
  );
}
