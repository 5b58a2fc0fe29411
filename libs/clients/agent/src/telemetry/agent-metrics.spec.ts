import { ManualClock } from '@coffer/testing';
import { AgentMetrics } from './agent-metrics.ts';

describe('the metrics of an agent', () => {
  it('tell all since the start, and the last ten seconds that are over', async () => {
    const clock = new ManualClock();
    const metrics = new AgentMetrics('agent', undefined, clock);
    const hits = () => metrics.figures().counters.find(({ name }) => name === 'vault.agent.cache.hit')?.series[0];
    expect(hits()).toMatchObject({ value: 0, interval: 0 });
    metrics.count('agent.cache.hit');
    metrics.count('agent.cache.hit');
    expect(hits()).toMatchObject({ value: 2, interval: 2 });
    await clock.advance(10_000);
    metrics.count('agent.cache.hit');
    expect(hits()).toMatchObject({ value: 3, interval: 2 });
    await clock.advance(10_000);
    expect(hits()).toMatchObject({ value: 3, interval: 1 });
    await clock.advance(10_000);
    expect(hits()).toMatchObject({ value: 3, interval: 0 });
  });

  it('have the prefix of the configuration, and pass its filters', () => {
    const filters = [
      { allows: true, prefix: 'side.proxy' },
      { allows: false, prefix: 'side.proxy.auth.success' },
    ];
    const config = { dogstatsdTags: [], otlpHeaders: {}, isNamed: false, prefix: 'side', filters, allowsOthers: false };
    const { gauges, counters } = new AgentMetrics('proxy', config, new ManualClock()).figures();
    expect([...gauges, ...counters].map(({ name }) => name)).toEqual([
      'side.proxy.authenticated',
      'side.proxy.auth.failure',
    ]);
  });
});
