import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { COUNTERS, GAUGES, SUMMARIES } from './metric-list.ts';
import type { MetricDeclaration } from './metric-list.ts';

const seriesOf = (list: Readonly<Record<string, MetricDeclaration>>): readonly string[] =>
  Object.entries(list).map(([name, { isBare }]) => (isBare ? name : `vault_${name.replaceAll('.', '_')}`));

const known = new Set([
  ...seriesOf(GAUGES),
  ...seriesOf(COUNTERS),
  ...seriesOf(SUMMARIES).flatMap((name) => [name, `${name}_sum`, `${name}_count`]),
  ...Object.entries(SUMMARIES as Readonly<Record<string, MetricDeclaration>>)
    .filter(([, { hasHistogram }]) => hasHistogram)
    .map(([name]) => `vault_${name.replaceAll('.', '_')}_seconds_bucket`),
]);

describe.each(['alerts.yaml', 'dashboard.json'])('deploy/monitoring/%s', (file) => {
  const text = readFileSync(join(import.meta.dirname, '../../../../deploy/monitoring', file), 'utf8');

  it('asks for metrics that exist', () => {
    const asked = new Set(text.match(/\b(vault|process)_\w+/g));
    expect(asked.size).toBeGreaterThan(10);
    expect([...asked].filter((name) => !known.has(name))).toEqual([]);
  });
});

describe('each alert', () => {
  const read = (path: string): string => readFileSync(join(import.meta.dirname, '../../../..', path), 'utf8');
  const anchorsOf = (page: string): readonly string[] =>
    read(page)
      .split('\n')
      .filter((line) => line.startsWith('#'))
      .map((line) => line.replace(/^#+ /, '').toLowerCase().replaceAll(' ', '-'));

  it('names a runbook that is there', () => {
    const alerts = read('deploy/monitoring/alerts.yaml').split('- alert: ').slice(1);
    expect(alerts.length).toBeGreaterThan(5);
    const without = alerts.filter((alert) => {
      // An anchor that is a template is a condition's code, for which the generated page has a heading.
      const [, page, anchor] = /runbook: ([^#\s]+)(?:#(?!\{\{)(\S+))?/.exec(alert) ?? [];
      const anchors = page === undefined ? [] : anchorsOf(page);
      return anchor === undefined ? anchors.length === 0 : !anchors.includes(anchor);
    });
    expect(without).toEqual([]);
  });
});
