import { useState } from 'react';
import type { ReactElement } from 'react';
import { askData } from '../../api/ask.ts';
import type { Data } from '@coffer/api-types';
import { count } from '../../words/time.ts';
import { Section } from '../incident/report-tables.tsx';
import { DialogButton } from './dialog-button.tsx';
import { UsageReport, timeText, useMayReport } from './usage-report.tsx';

type Replay = Data<'POST sys/internal/audit/policy-replay/{name}'>;

const Affected = ({ report }: { readonly report: Replay }): ReactElement => (
  <>
    <p className={report.affected.length > 0 || !report.complete ? 'warn' : ''}>
      The new text would deny {report.denied_requests} of {count(report.requests, 'recorded request')}.
      {report.unknown_requests > 0 && ` The result is unknown for ${String(report.unknown_requests)}.`}
      {!report.complete && ' It may deny others that this report lacks.'}
      {report.affected.reduce((sum, row) => sum + row.requests, 0) < report.denied_requests + report.unknown_requests &&
        ' The table has only some of them.'}
    </p>
    <Section
      title="Affected requests"
      rows={report.affected}
      columns={[
        [
          'Client',
          (row) => (
            <>
              {row.client_name ?? row.display_name}
              <small>{row.remote_address}</small>
            </>
          ),
        ],
        ['Request', (row) => <code>{`${row.operation} ${row.namespace}${row.path}`}</code>],
        ['Count', (row) => row.requests, 'wide'],
        ['Last', (row) => timeText(row.last_time), 'wide'],
        ['Result', (row) => `${row.decision === 'deny' ? 'Denied' : 'Unknown'}: ${row.reason}`],
      ]}
    />
  </>
);

/** The recorded requests that the text in the editor would deny. */
export function PolicyReplay({
  name,
  policy,
}: {
  readonly name: string;
  readonly policy: string;
}): ReactElement | null {
  if (!useMayReport(`policy-replay/${name}`)) return null;
  return (
    <DialogButton label="Test against recorded requests" title={`Requests that this edit of ${name} would deny`}>
      {() => (
        <UsageReport
          load={(period) => askData('POST sys/internal/audit/policy-replay/{name}', { name, policy, ...period })}
        >
          {(report) => <Affected report={report} />}
        </UsageReport>
      )}
    </DialogButton>
  );
}

interface PolicyUsageProps {
  readonly name: string;
  /** Puts a text into the editor, unsaved. */
  readonly edit: ((text: string) => void) | undefined;
}

/** Each rule's last use, and a narrower policy. */
export function PolicyUsage({ name, edit }: PolicyUsageProps): ReactElement | null {
  const [isExact, setExact] = useState(false);
  const [allowsGaps, setAllowsGaps] = useState(false);
  if (!useMayReport(`policy-usage/${name}`)) return null;
  const options = (
    <>
      <label className="check">
        <input type="checkbox" checked={isExact} onChange={(event) => setExact(event.target.checked)} />
        Replace wildcards by the paths used
      </label>
      <label className="check">
        <input type="checkbox" checked={allowsGaps} onChange={(event) => setAllowsGaps(event.target.checked)} />
        Narrow despite gaps
      </label>
    </>
  );
  return (
    <DialogButton label="Usage" title={`Usage of ${name}`}>
      {(close) => (
        <UsageReport
          options={options}
          load={(period) =>
            askData('POST sys/internal/audit/policy-usage/{name}', {
              name,
              exact_paths: isExact,
              allow_gaps: allowsGaps,
              ...period,
            })
          }
        >
          {(report) => (
            <>
              <Section
                title="Rules"
                rows={report.rules}
                columns={[
                  ['Path', (rule) => <code>{rule.path}</code>],
                  ['Requests', (rule) => rule.requests, 'wide'],
                  ['Last used', (rule) => timeText(rule.last_used_time)],
                  ['Unused', (rule) => rule.unused_capabilities.join(', ') || '–', 'wide'],
                  ['Proposal', (rule) => rule.action + (rule.note && ` (${rule.note})`)],
                ]}
              />
              <h2>Proposed policy</h2>
              <pre>{report.proposal}</pre>
              <Affected report={report} />
              {edit && (
                <button
                  type="button"
                  className="button"
                  onClick={() => {
                    edit(report.proposal);
                    close();
                  }}
                >
                  Open in the editor
                </button>
              )}
            </>
          )}
        </UsageReport>
      )}
    </DialogButton>
  );
}
