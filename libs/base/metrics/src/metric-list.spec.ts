import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { COUNTERS, GAUGES, SUMMARIES } from './metric-list.ts';
import type { MetricDeclaration } from './metric-list.ts';

const page = readFileSync(join(import.meta.dirname, '../../../../docs/reference/metrics.md'), 'utf8');

/** Each row of a table: its cells, without the spaces that align them. */
const rows = page
  .split('\n')
  .filter((line) => /^\| `(vault|process)_/.test(line))
  .map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );

const expected = (list: Readonly<Record<string, MetricDeclaration>>): readonly (readonly string[])[] =>
  Object.entries(list).map(([name, { help, labels = [], ofCluster, isBare }]) => {
    const shown = [...(ofCluster ? ['cluster'] : []), ...labels.filter((label) => !name.includes(`{${label}}`))];
    const series = (isBare ? name : `vault_${name}`).replace(/[.-]/g, '_');
    return [`\`${series}\``, shown.map((label) => `\`${label}\``).join(', '), help];
  });

describe('docs/reference/metrics.md', () => {
  it('lists each metric with its labels and its meaning, and no other', () => {
    const all = [GAUGES, COUNTERS, SUMMARIES].flatMap(expected);
    expect(all.length).toBeGreaterThan(100);
    expect(rows).toEqual(all);
  });
});
