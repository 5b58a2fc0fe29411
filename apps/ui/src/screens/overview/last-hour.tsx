import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ask } from '../../api/ask.ts';
import { Failure } from '../../parts/failure.tsx';
import { CHARTS, HEIGHT, HOUR_SECONDS, formatValue, settled, stepPath } from './history.ts';
import type { ChartSpec, Sample } from './history.ts';
import { readInRoot } from './read-if-granted.ts';

const METRICS = 'sys/metrics';

const timeOf = (time: string | number): string =>
  new Date(time).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' });

/** Charts of the node that serves the page, for tokens that may read its metrics. */
export function LastHour(): ReactElement | null {
  const { data, error, refetch } = useQuery({
    queryKey: ['metrics history'],
    queryFn: ({ client, signal }) =>
      readInRoot(client, METRICS, ['read'], () => ask('GET sys/metrics', { format: 'history' }, { signal })),
    refetchInterval: ({ state }) => (state.data === null ? false : 15_000),
  });
  if (error) return <Failure error={error} path={METRICS} retry={refetch} />;
  const samples = settled(data?.samples ?? []);
  const [first] = samples;
  if (!data || !first) return null;
  return (
    <section aria-labelledby="last-hour">
      <h2 id="last-hour">Last hour</h2>
      <p className="hint">
        Requests that node <b>{data.node_id}</b> answered since{' '}
        {timeOf(Date.parse(first.end_time) - first.seconds * 1000)}, in all namespaces, by the minute. Leases are those
        of the whole cluster. A restart clears the history.
      </p>
      <div className="charts">
        {CHARTS.map((chart) => (
          <Chart key={chart.title} chart={chart} samples={samples} />
        ))}
      </div>
      <HistoryTable samples={samples} />
    </section>
  );
}

interface ChartProps {
  readonly chart: ChartSpec;
  readonly samples: readonly Sample[];
}

function Chart({ chart: { title, unit, series }, samples }: ChartProps): ReactElement {
  const lines = series.map((one) => {
    const values = samples.map(one.valueOf);
    const known = values.filter((value) => value !== null);
    return { one, latest: formatValue(values.at(-1), unit), peak: known.length > 0 ? Math.max(...known) : null };
  });
  const max = Math.max(...lines.map(({ peak }) => peak ?? 0));
  const summary = lines.map(({ one, latest, peak }) => `${one.name}: now ${latest}, peak ${formatValue(peak, unit)}.`);
  return (
    <figure className="chart">
      <figcaption>{title}</figcaption>
      <p className="chart-legend">
        {lines.map(({ one, latest }, at) => (
          <span key={one.name}>
            {series.length > 1 && <i className={`series-${String(at)}`}>{one.name} </i>}
            <b>{latest}</b>
          </span>
        ))}
      </p>
      <svg
        role="img"
        aria-label={summary.join(' ')}
        viewBox={`0 0 ${String(HOUR_SECONDS)} ${String(HEIGHT)}`}
        preserveAspectRatio="none"
      >
        {series.map((one, at) => (
          <path key={one.name} className={`series-${String(at)}`} d={stepPath(samples, one, max)} />
        ))}
      </svg>
      <p className="chart-axis" aria-hidden="true">
        <span>1 h ago</span>
        <span>0 to {formatValue(max, unit)}</span>
        <span>now</span>
      </p>
    </figure>
  );
}

const COLUMNS = CHARTS.flatMap(({ unit, series }) => series.map((one) => ({ ...one, unit })));

/** The values of the charts, newest first. */
function HistoryTable({ samples }: { readonly samples: readonly Sample[] }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="history" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Show as a table</summary>
      {isOpen && (
        <div role="group" aria-label="Last hour, by the minute" tabIndex={0}>
          <table>
            <thead>
              <tr>
                <th>Until</th>
                {COLUMNS.map(({ name }) => (
                  <th key={name} className="n">
                    {name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {samples.toReversed().map((sample, at) => (
                <tr key={at}>
                  <th scope="row">{timeOf(sample.end_time)}</th>
                  {COLUMNS.map(({ name, unit, valueOf }) => (
                    <td key={name} className="n">
                      {formatValue(valueOf(sample), unit)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </details>
  );
}
