import { describe, expect, it } from '@jest/globals';
import { DEFAULT_METRICS, Metrics } from './metrics.ts';
import type { MetricsOptions } from './metrics.ts';
import { metricsJson } from './metrics-json.ts';
import { prometheusText } from './prometheus-text.ts';
import { gauge, total } from './reading.ts';

/** Metrics whose intervals the test ends. */
function started(options: Partial<MetricsOptions> = {}) {
  let interval = (): void => undefined;
  const clock = { every: (_: number, run: () => void) => ((interval = run), () => undefined) };
  const metrics = new Metrics(clock, { ...DEFAULT_METRICS, ...options });
  return { metrics, interval: () => interval(), text: (cluster = '') => prometheusText(metrics.figures([], cluster)) };
}

describe('metrics', () => {
  it('are there from the start at 0, so that the first step of a counter is one', () => {
    const lines = started().text().split('\n');
    expect(lines).toContain('vault_audit_log_request_failure 0');
    expect(lines).toContain('vault_core_leadership_lost_count 0');
    expect(lines).toContain('vault_core_handle_request{quantile="0.99"} NaN');
    expect(lines).toContain('# TYPE vault_core_step_down summary');
  });

  it('have no name twice for Prometheus, where mounts or devices differ by signs alone', () => {
    const { metrics, text } = started();
    for (const name of ['a-b/', 'a_b/', 'a/b/', 'a.b/']) {
      metrics.took('route.{operation}.{mount}', 2, { operation: 'read', mount: name });
      metrics.count('audit.{device}.log_request_failure', { device: name });
    }
    const lines = text().split('\n');
    expect(lines.filter((line) => line.includes('_a_b_') && !/HELP|quantile/.test(line))).toEqual([
      '# TYPE vault_audit_a_b__log_request_failure counter',
      'vault_audit_a_b__log_request_failure 4',
      '# TYPE vault_route_read_a_b_ summary',
      'vault_route_read_a_b__sum 8',
      'vault_route_read_a_b__count 4',
    ]);
  });

  it('have summaries in milliseconds, and histograms in seconds beside those of requests', () => {
    const { metrics, text } = started();
    metrics.took('core.handle_request', 2000);
    metrics.took('core.check_token', 1);
    const lines = text().split('\n');
    expect(lines.some((line) => /^vault_core_handle_request\{quantile="0.99"\} 20\d\d(\.\d+)?$/.test(line))).toBe(true);
    expect(lines).toContain('vault_core_handle_request_sum 2000');
    expect(lines).toContain(
      '# HELP vault_core_handle_request_seconds Time to handle a request other than a login, in seconds.',
    );
    expect(lines).toContain('vault_core_handle_request_seconds_bucket{le="1"} 0');
    expect(lines).toContain('vault_core_handle_request_seconds_bucket{le="2.5"} 1');
    expect(lines).toContain('vault_core_handle_request_seconds_bucket{le="+Inf"} 1');
    expect(lines).toContain('vault_core_handle_request_seconds_sum 2');
    expect(lines.filter((line) => line.startsWith('vault_core_check_token_seconds'))).toEqual([]);
  });

  it('count at once what happened many times', () => {
    const { metrics, text } = started();
    const heard: number[] = [];
    metrics.onTook((_, __, value) => heard.push(value));
    const many = metrics.times(5);
    many.count('core.reader_answers');
    many.took('core.handle_request', 3);
    metrics.took('core.handle_request', 1);
    const lines = text().split('\n');
    expect(heard).toEqual([3, 3, 3, 3, 3, 1]);
    expect(lines).toContain('vault_core_reader_answers 5');
    expect(lines).toContain('vault_core_handle_request_count 6');
    expect(lines).toContain('vault_core_handle_request_sum 16');
    expect(lines).toContain('vault_core_handle_request_seconds_bucket{le="5"} 6');
  });

  it('have the mount in their names, and labels that cannot break a line', () => {
    const { metrics, text } = started();
    metrics.took('route.{operation}.{mount}', 1, { operation: 'read', mount: 'team/kv/' });
    metrics.count('quota.rate_limit.violation', { name: 'a"b\\c\nd' });
    expect(text()).toContain('\nvault_route_read_team_kv__count 1\n');
    expect(text()).toContain('\nvault_quota_rate_limit_violation{name="a\\"b\\\\c\\nd"} 1\n');
  });

  it('name their cluster where Vault does', () => {
    const { metrics } = started();
    const readings = [
      gauge('core.unsealed', 0),
      gauge('process_open_fds', 9),
      total('raft_storage.bolt.write.time', 5, { database: 'd' }),
    ];
    const lines = prometheusText(metrics.figures(readings, 'prod')).split('\n');
    expect(lines).toContain('vault_core_unsealed{cluster="prod"} 0');
    expect(lines).toContain('process_open_fds 9');
    expect(lines).toContain('vault_raft_storage_bolt_write_time{cluster="prod",database="d"} 5');
  });

  it('have no more sets of labels than may be', () => {
    const { metrics, text } = started({ seriesMax: 2 });
    for (const name of ['a', 'b', 'c', 'a']) metrics.count('quota.rate_limit.violation', { name });
    expect(text().match(/^vault_quota_rate_limit_violation.*$/gm)).toEqual([
      'vault_quota_rate_limit_violation{name="a"} 2',
      'vault_quota_rate_limit_violation{name="b"} 1',
    ]);
  });

  it('are told under another prefix, and not where a filter says so', () => {
    const { text } = started({ prefix: 'coffer', allows: (name) => name.startsWith('coffer.token') });
    const names = text().match(/^# TYPE \S+/gm) ?? [];
    expect(names.length).toBeGreaterThan(2);
    expect(names.filter((line) => !line.startsWith('# TYPE coffer_token_'))).toEqual([]);
  });

  it('are JSON of the last ten seconds, as Vault has it', () => {
    const { metrics, interval } = started();
    const json = (): { readonly Counters: unknown[]; readonly Samples: unknown[] } =>
      JSON.parse(metricsJson(metrics.figures([gauge('core.unsealed', 1)], 'c'), 1_700_000_012_345)) as never;
    for (const ms of [2, 4]) metrics.took('token.lookup', ms);
    metrics.count('core.response_status_code', { code: '200', type: '2xx' });
    expect(json().Samples).toHaveLength(1);
    interval();
    expect(json()).toEqual({
      Timestamp: '2023-11-14 22:13:30 +0000 UTC',
      Gauges: [{ Name: 'vault.core.unsealed', Value: 1, Labels: { cluster: 'c' } }],
      Points: [],
      Counters: [
        expect.objectContaining({
          Name: 'vault.core.response_status_code',
          Count: 1,
          Rate: 0.1,
          Labels: { code: '200', type: '2xx' },
        }),
      ],
      Samples: [
        {
          Name: 'vault.token.lookup',
          Count: 2,
          Rate: 0.6,
          Sum: 6,
          Min: 2,
          Max: 4,
          Mean: 3,
          Stddev: Math.sqrt(2),
          Labels: {},
        },
      ],
    });
    interval();
    expect(json()).toMatchObject({ Counters: [], Samples: [] });
  });
});
