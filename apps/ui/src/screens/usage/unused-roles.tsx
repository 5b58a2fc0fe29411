import type { ReactElement } from 'react';
import { askData } from '../../api/ask.ts';
import { count } from '../../words/time.ts';
import { Section } from '../incident/report-tables.tsx';
import { DialogButton } from './dialog-button.tsx';
import { UsageReport, timeText, useMayReport } from './usage-report.tsx';

/** The auth roles and credential roles of the namespace that nobody used. */
export function UnusedRoles(): ReactElement | null {
  if (!useMayReport('unused-roles')) return null;
  return (
    <DialogButton label="Unused roles" title="Unused roles">
      {() => (
        <UsageReport load={(period) => askData('POST sys/internal/audit/unused-roles', { limit: 10_000, ...period })}>
          {({ roles, next }) => (
            <>
              <p>
                {count(roles.length, 'role')} without a recorded use, among those that you may see.
                {next !== null && ' There are more: run "coffer access unused".'}
              </p>
              <Section
                title="Roles"
                rows={roles}
                columns={[
                  ['Role', (role) => <code>{role.path}</code>],
                  ['Type', (role) => (role.type === 'auth' ? 'Auth role' : 'Credential role'), 'wide'],
                  [
                    'Unused since',
                    (role) => (role.status === 'unused' ? timeText(role.unused_since) : `Unknown: ${role.note}`),
                  ],
                ]}
              />
            </>
          )}
        </UsageReport>
      )}
    </DialogButton>
  );
}
