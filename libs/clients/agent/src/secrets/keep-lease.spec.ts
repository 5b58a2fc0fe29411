import { ApiClient } from '@coffer/api-client';
import { ManualClock } from '@coffer/testing';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { pause } from '../pause.ts';
import { TestServer } from '../test-server.fixture.ts';
import { keepLease } from './keep-lease.ts';

describe('the lease of a secret', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());
  beforeEach(() => {
    server.seen.length = 0;
  });

  /** Keeps a lease of ten minutes. @returns how many renewals were asked for, and when it was given up */
  async function kept(statuses: readonly number[]): Promise<{ readonly asked: number; readonly seconds: number }> {
    const clock = new ManualClock();
    const startedMs = clock.nowMs();
    const lease = { lease_id: 'db/creds/a/1', lease_duration: 600, renewable: true };
    server.answer = () => {
      const status = statuses[server.seen.length - 1] ?? 400;
      return { status, body: status === 200 ? lease : { errors: ['no'] } };
    };
    const world = server.world(clock);
    const client = new ApiClient(world.settings);
    let isOver = false;
    const keeping = keepLease(lease, USUAL_SETTINGS, world, {
      client: () => client,
      pause: (delayMs) => pause(clock, delayMs, new AbortController().signal),
    }).finally(() => {
      isOver = true;
    });
    while (!isOver) await clock.advance(1000);
    await keeping;
    return { asked: server.seen.length, seconds: (clock.nowMs() - startedMs) / 1000 };
  }

  it('is renewed though the server was away for a moment', async () => {
    const { asked, seconds } = await kept([503, 429, 200, 400]);
    expect(asked).toBe(4);
    expect(seconds).toBeGreaterThan(380);
  });

  it('is given up while there is time for another secret', async () => {
    const { asked, seconds } = await kept(Array<number>(1000).fill(503));
    expect(asked).toBeGreaterThan(10);
    expect(seconds).toBeLessThan(500);
  });
});
