import { expect, it } from '@jest/globals';
import type { Figures } from './figures.ts';
import { StatsdLines } from './statsd-lines.ts';

const figures = (count: number): Figures => ({
  gauges: [{ name: 'vault.core.unsealed', help: '', series: [{ labels: { cluster: 'a|b:c d' }, value: 1 }] }],
  counters: [{ name: 'vault.raft.apply', help: '', series: [{ labels: {}, value: count, interval: 0 }] }],
  summaries: [],
});
const asIs = (name: string): string => name;

it('StatsD gets the values of labels in names, and counters by what was added', () => {
  const lines = new StatsdLines('statsd', ['not:sent']);
  expect(lines.values(figures(5), asIs)).toEqual(['vault.core.unsealed.a_b_c_d:1|g\n', 'vault.raft.apply:5|c\n']);
  expect(lines.values(figures(7), asIs)).toEqual(['vault.core.unsealed.a_b_c_d:1|g\n', 'vault.raft.apply:2|c\n']);
  expect(lines.values(figures(7), asIs)).toHaveLength(1);
});

it('DogStatsD gets labels as tags, behind those of all lines', () => {
  const lines = new StatsdLines('dogstatsd', ['env:prod']);
  lines.took('vault.token.lookup', { a: 'b' }, 1.5);
  expect(lines.durations()).toEqual(['vault.token.lookup:1.500|ms|#env:prod,a:b\n']);
  expect(lines.values(figures(5), asIs)[0]).toBe('vault.core.unsealed:1|g|#env:prod,cluster:a_b_c_d\n');
});

it('of many durations some are told, with their share', () => {
  const lines = new StatsdLines('statsd');
  for (let count = 0; count < 200; count++) lines.took('a', {}, count);
  const told = lines.durations();
  expect([told.length, told[3]]).toEqual([20, 'a:3.000|ms|@0.100\n']);
  expect(lines.durations()).toEqual([]);
});
