import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useMutation } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import type { Data } from '@coffer/api-types';
import { useCapabilities } from '../../api/capabilities.ts';
import { nowMs } from '../../clock.ts';
import { Incomplete } from '../../parts/incomplete.tsx';
import { Wait } from '../../parts/wait.tsx';
import { count, momentExactly } from '../../words/time.ts';

type Coverage = Omit<Data<'POST sys/internal/audit/unread-secrets'>, 'secrets' | 'next'>;

const DAY_MS = 86_400_000;
const PERIOD_DAYS = [1, 7, 30, 90];

export const timeText = (time: string | null): string => (time === null ? '–' : momentExactly(time));

/** @param route below `sys/internal/audit/` */
export function useMayReport(route: string): boolean {
  const paths = ['search', route].map((name) => `sys/internal/audit/${name}`);
  const { may } = useCapabilities(paths);
  return paths.every((path) => may(path, 'update') && may(path, 'sudo'));
}

interface UsageReportProps<Report> {
  readonly load: (period: { readonly start_time?: string }) => Promise<Report>;
  /** More controls, beside the period. */
  readonly options?: ReactNode;
  readonly children: (report: Report) => ReactNode;
}

/** Runs a report on request, since every node must respond to it, and says what it covers. */
export function UsageReport<Report extends Coverage>({
  load,
  options,
  children,
}: UsageReportProps<Report>): ReactElement {
  const [days, setDays] = useState(0);
  const { data, error, isPending, mutate } = useMutation({
    mutationFn: () => load(days === 0 ? {} : { start_time: new Date(nowMs() - days * DAY_MS).toISOString() }),
    gcTime: 0,
  });
  return (
    <>
      <div className="row">
        <label className="row">
          Period
          <select className="button" value={days} onChange={(event) => setDays(Number(event.target.value))}>
            <option value={0}>All tallies</option>
            {PERIOD_DAYS.map((each) => (
              <option key={each} value={each}>
                Last {count(each, 'day')}
              </option>
            ))}
          </select>
        </label>
        {options}
        <button type="button" className="button primary" disabled={isPending} onClick={() => mutate()}>
          Create report
        </button>
      </div>
      {isPending && <Wait />}
      {error && (
        <p className="refused" role="alert">
          {sentenceOf(error)}
        </p>
      )}
      {data && (
        <>
          <Incomplete noun="report" gaps={data.gaps} />
          <p role="status">
            Covers {timeText(data.start_time)} to {timeText(data.end_time)} ({count(data.days, 'day')}). Rare jobs and
            emergency access may lie outside this period.
          </p>
          {children(data)}
        </>
      )}
    </>
  );
}
