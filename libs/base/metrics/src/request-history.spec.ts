import { describe, expect, it } from '@jest/globals';
import { RequestHistory, historyJson } from './request-history.ts';

function started(leases: () => number | undefined = () => undefined) {
  let nowMs = 0;
  let tick = (): void => undefined;
  const history = new RequestHistory(
    { nowMs: () => nowMs, monotonicMs: () => nowMs, every: (_, run) => ((tick = run), () => undefined) },
    leases,
  );
  history.start();
  const advance = (seconds: number): void => {
    for (let passed = 0; passed < seconds; passed += 10) {
      nowMs += 10_000;
      tick();
    }
  };
  return { history, advance };
}

describe('the request history', () => {
  it('counts requests, errors and latency in the minute in which they occur', () => {
    let leases = 7;
    const { history, advance } = started(() => leases);
    for (let at = 0; at < 97; at++) history.record(200, 2);
    for (const status of [403, 404, 500]) history.record(status, 100);
    advance(60);
    leases = 9;
    history.record(204, 10);
    advance(20);
    const [first, current] = history.samples();
    expect(first).toMatchObject({ durationMs: 60_000, requests: 100, clientErrors: 2, serverErrors: 1, leases: 7 });
    expect(current).toMatchObject({ durationMs: 20_000, requests: 1, clientErrors: 0, serverErrors: 0, leases: 9 });
    for (const [measured = 0, actual] of [
      [first?.p50Ms, 2],
      [first?.p99Ms, 100],
      [current?.p99Ms, 10],
    ] as const) {
      expect(measured).toBeGreaterThanOrEqual(actual);
      expect(measured).toBeLessThanOrEqual(actual * 1.05);
    }
  });

  it('keeps one hour', () => {
    const { history, advance } = started();
    history.record(200, 1);
    advance(59 * 60);
    expect(history.samples().map(({ requests }) => requests)).toEqual([1, ...Array<number>(59).fill(0)]);
    advance(60);
    expect(history.samples().map(({ requests }) => requests)).toEqual(Array<number>(60).fill(0));
  });

  it('reports unknown values as null, not as zero', () => {
    const { history, advance } = started();
    advance(10);
    expect(JSON.parse(historyJson('n1', history.samples()))).toEqual({
      node_id: 'n1',
      samples: [
        {
          end_time: '1970-01-01T00:00:10.000Z',
          seconds: 10,
          requests: 0,
          client_errors: 0,
          server_errors: 0,
          latency_p50_ms: null,
          latency_p99_ms: null,
          leases: null,
        },
      ],
    });
  });
});
