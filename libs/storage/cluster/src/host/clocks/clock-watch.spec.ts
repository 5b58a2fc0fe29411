import { silentLog, systemClock } from '@coffer/kernel';
import { until } from '@coffer/testing';
import type { ForwardChannel, RaftNode } from '../../cluster.ts';
import { ClockWatch } from './clock-watch.ts';
import { epochOf, put, TestCluster, tls } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

/** Nodes that are opened from now on are so far ahead. */
const ahead = (ms: number): void => {
  cluster.clock = { ...systemClock, nowMs: () => systemClock.nowMs() + ms };
};

/** A node that knows no leader. */
const LONELY = {
  leads: () => false,
  leaderAddress: () => undefined,
  isMember: () => true,
  alone: () => false,
  handOver: () => Promise.resolve(),
};

describe('clocks', () => {
  it('that agree are nothing to speak of', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    await new Promise((resolve) => setTimeout(resolve, 5000));
    for (const node of nodes) {
      expect(node.health().clockWrong).toBe(false);
      expect(Math.abs(node.health().clockSkewMs)).toBeLessThan(2000);
    }
  });

  it('show which standby is wrong', async () => {
    const a = await cluster.bootstrap('a');
    const b = await cluster.join('b');
    ahead(-60_000);
    const c = await cluster.join('c');
    await until(() => c.health().clockWrong);
    expect(Math.round(c.health().clockSkewMs / 10_000)).toBe(-6);
    expect([a.health().clockWrong, b.health().clockWrong]).toEqual([false, false]);
    expect(a.state().role).toBe('active');
  });

  it('that are wrong on the active node make it hand over', async () => {
    ahead(3_600_000);
    const a = await cluster.bootstrap('a');
    ahead(0);
    const [b, c] = [await cluster.join('b'), await cluster.join('c')] as [RaftNode, RaftNode];
    await until(() => a.health().clockWrong && a.state().role === 'standby');
    const leader = await cluster.elected(b, c);
    await put(leader, 'k', 'v');
    await until(() => !b.health().clockWrong && !c.health().clockWrong && a.health().clockWrong);
    expect(Math.round(a.health().clockSkewMs / 600_000)).toBe(6);
  });

  it('of two nodes accuse the one that does not lead', async () => {
    const a = await cluster.bootstrap('a');
    ahead(60_000);
    const b = await cluster.join('b');
    await until(() => b.health().clockWrong);
    expect(a.health().clockWrong).toBe(false);
    expect(a.state().role).toBe('active');
  });

  it('that jump on the active node end its reign before anything is judged by them', async () => {
    let aheadMs = 0;
    cluster.clock = { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
    const a = await cluster.bootstrap('a');
    ahead(0);
    const [b, c] = [await cluster.join('b'), await cluster.join('c')] as [RaftNode, RaftNode];
    await until(() => b.knowsTime?.() === true && c.knowsTime?.() === true);
    const epoch = epochOf(a);
    aheadMs = 86_400_000;
    const late = a.write({ epoch, ops: [{ kind: 'delete', key: 'a token' }] });
    await expect(late).rejects.toMatchObject({ code: 'not-active' });
    expect([a.state().role, a.knowsTime?.()]).toEqual(['standby', false]);
    await put(await cluster.elected(b, c), 'k', 'v');
    await until(() => a.health().clockWrong);
  });

  it('that are wrong lead nobody when all nodes start at once', async () => {
    await cluster.of('a', 'b', 'c');
    await Promise.all(['a', 'b', 'c'].map((name) => cluster.close(name)));
    const roles: string[] = [];
    ahead(86_400_000);
    const wrong = await cluster.open('a');
    wrong.onChange(({ role }) => roles.push(role));
    ahead(0);
    const others = [await cluster.open('b'), await cluster.open('c')];
    await Promise.all([wrong, ...others].map((node) => node.connect(tls)));
    await put(await cluster.elected(...others), 'k', 'v');
    await until(() => wrong.health().clockWrong);
    expect(roles).not.toContain('active');
  });

  it('that no time can be asked of are judged by their certificates', () => {
    let nowMs = 0;
    const watch = new ClockWatch(
      LONELY,
      undefined,
      { ...systemClock, monotonicMs: () => nowMs, nowMs: () => nowMs },
      silentLog,
    );
    watch.isFarFrom(2, 2);
    watch.isFarFrom(2, 2);
    expect(watch.wrong).toBe(false);
    nowMs = 16_000;
    watch.isFarFrom(3, 2);
    expect(watch.wrong).toBe(false);
    watch.isFarFrom(2, 2);
    expect(watch.wrong).toBe(true);
  });

  it('of a database are one more: a node alone on one does not believe its own against it', async () => {
    let databaseMs = 0;
    const watch = new ClockWatch(
      {
        ...LONELY,
        databaseMs: () => Promise.resolve(systemClock.nowMs() + databaseMs),
      },
      undefined,
      systemClock,
      silentLog,
    );
    const judged = async (is: () => boolean): Promise<void> => {
      const stop = systemClock.every(10, () => watch.tend());
      await until(is);
      stop();
    };
    expect(watch.knowsTime).toBe(false);
    databaseMs = -3_600_000;
    await judged(() => watch.wrong);
    expect([watch.knowsTime, Math.round(watch.skewMs / 60_000)]).toEqual([false, 60]);
    databaseMs = 0;
    await judged(() => watch.knowsTime);
    expect(watch.wrong).toBe(false);
  });
});

it('takes questions that waited while the node stood still for no sign of a wrong clock', async () => {
  let nowMs = 100_000;
  let answer: (payload: Uint8Array, from: string) => Promise<Uint8Array> = () => Promise.reject(new Error('unserved'));
  const forward = { serve: (_: string, served: typeof answer) => (answer = served) } as unknown as ForwardChannel;
  const clock = { ...systemClock, monotonicMs: () => nowMs, nowMs: () => nowMs };
  const watch = new ClockWatch({ ...LONELY, leads: () => true }, forward, clock, silentLog);
  const wrongAfter = async (sentMs: number): Promise<boolean> => {
    for (const from of ['b', 'c']) await answer(Buffer.from(JSON.stringify({ nowMs: sentMs })), from);
    watch.tend();
    return watch.wrong;
  };
  nowMs += 9000;
  watch.tend();
  nowMs += 300;
  expect(await wrongAfter(101_000)).toBe(false);
  nowMs += 2000;
  expect(await wrongAfter(101_000)).toBe(true);
});

describe('a new leader whose clock differs from the first one that it hears', () => {
  async function newLeader() {
    let nowMs = 100_000;
    let transfers = 0;
    let respond: (payload: Uint8Array, from: string) => Promise<unknown> = () => Promise.reject(new Error('unserved'));
    const forward = { serve: (_: string, served: typeof respond) => (respond = served) } as unknown as ForwardChannel;
    const clock = { ...systemClock, monotonicMs: () => nowMs, nowMs: () => nowMs };
    const host = { ...LONELY, leads: () => true, handOver: () => Promise.resolve(void transfers++) };
    const watch = new ClockWatch(host, forward, clock, silentLog);
    const hear = (from: string, aheadMs: number) =>
      respond(Buffer.from(JSON.stringify({ nowMs: nowMs + aheadMs })), from);
    const after = (ms: number) => {
      nowMs += ms;
      watch.tend();
      return { knowsTime: watch.knowsTime, wrong: watch.wrong, transfers };
    };
    await hear('b', 86_400_000);
    expect(after(200)).toEqual({ knowsTime: false, wrong: false, transfers: 0 });
    return { hear, after };
  }

  it('stays if the next one agrees', async () => {
    const { hear, after } = await newLeader();
    await hear('c', 0);
    expect(after(2000)).toEqual({ knowsTime: true, wrong: false, transfers: 0 });
  });

  it('transfers leadership at once if the next one differs too', async () => {
    const { hear, after } = await newLeader();
    await hear('c', 86_400_000);
    expect(after(200)).toEqual({ knowsTime: false, wrong: true, transfers: 1 });
  });

  it('transfers leadership if it hears no other', async () => {
    const { after } = await newLeader();
    expect(after(2000)).toEqual({ knowsTime: false, wrong: true, transfers: 1 });
  });
});
