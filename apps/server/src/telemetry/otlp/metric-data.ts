import { ValueType } from '@opentelemetry/api';
import type { HrTime } from '@opentelemetry/api';
import { AggregationTemporality, DataPointType } from '@opentelemetry/sdk-metrics';
import type { MetricData } from '@opentelemetry/sdk-metrics';
import type { Figures, Labels } from '@coffer/metrics';

interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

/**
 * Our metrics in OpenTelemetry's data model. Its SDK has no summary type, so a summary becomes the three series that it
 * is in Prometheus: a gauge by `quantile`, `_sum` and `_count`.
 */
export function metricData({ gauges, counters, summaries }: Figures, startTime: HrTime, endTime: HrTime): MetricData[] {
  const family = (name: string, description: string, samples: readonly Sample[]) => ({
    descriptor: { name, description, unit: '', valueType: ValueType.DOUBLE },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
    dataPoints: samples
      .filter(({ value }) => Number.isFinite(value))
      .map(({ labels, value }) => ({ startTime, endTime, attributes: labels, value })),
  });
  const gauge = (...of: Parameters<typeof family>): MetricData => ({
    ...family(...of),
    dataPointType: DataPointType.GAUGE,
  });
  const counter = (...of: Parameters<typeof family>): MetricData => ({
    ...family(...of),
    dataPointType: DataPointType.SUM,
    isMonotonic: true,
  });
  return [
    ...gauges.map(({ name, help, series }) => gauge(name, help, series)),
    ...counters.map(({ name, help, series }) => counter(name, help, series)),
    ...summaries.flatMap(({ name, help, series }) => {
      const quantiles = series.flatMap(({ labels, quantiles: values }) =>
        values.map(([quantile, value]) => ({ labels: { ...labels, quantile: String(quantile) }, value })),
      );
      const sums = series.map(({ labels, sum }) => ({ labels, value: sum }));
      const counts = series.map(({ labels, count }) => ({ labels, value: count }));
      return [gauge(name, help, quantiles), counter(`${name}_sum`, help, sums), counter(`${name}_count`, help, counts)];
    }),
  ];
}
