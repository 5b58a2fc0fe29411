import { silentLog } from '@coffer/kernel';
import type { AppliedBatch } from '@coffer/storage';
import { FakeDatabase, TrialClock, epochOf, openNode } from './fake-world.fixture.ts';
import { DOUBT_MS_MAX } from './group-writer.ts';
import { LEASE_MS } from './lock.codec.ts';
import type { RemoteBackend } from './remote-backend.ts';

let database: FakeDatabase;
let clock: TrialClock;
let active: RemoteBackend;

beforeEach(async () => {
  database = new FakeDatabase();
  clock = new TrialClock();
  active = await openNode('a', database, clock);
  active.ha.start();
  await clock.advance(500);
});

const put = (key: string, text = key): Promise<{ readonly index: number }> =>
  active.write({ epoch: epochOf(active), ops: [{ kind: 'put', key, value: Buffer.from(text) }] });

/** How a promise ends, while time passes. */
async function outcome(work: Promise<unknown>, withinMs: number): Promise<unknown> {
  let ended: unknown = 'still under way';
  work.then(
    () => {
      ended = 'done';
    },
    (error: unknown) => {
      ended = error;
    },
  );
  for (let ms = 0; ms < withinMs && ended === 'still under way'; ms += 100) await clock.advance(100);
  return ended;
}

describe('a write whose answer is lost', () => {
  it('is found to be done, and done once', async () => {
    database.answersLost = 1;
    expect(await outcome(put('k'), 1000)).toBe('done');
    expect([database.head.index, database.groups.length]).toEqual([1, 1]);
    expect(database.commits).toBe(2);
    expect(active.appliedIndex()).toBe(1);
    expect(await outcome(put('l'), 1000)).toBe('done');
  });

  it('is sent again where it had not arrived', async () => {
    database.requestsLost = 3;
    expect(await outcome(put('k'), 2000)).toBe('done');
    expect(database.head.index).toBe(1);
  });

  it('is done even if another node has taken over meanwhile', async () => {
    database.answersLost = 1;
    const work = put('k');
    await clock.advance(50);
    database.head = { ...database.head, epoch: 7 };
    database.groups.push({ id: 'other', first: 2, batches: [['x']] });
    database.head = { epoch: 7, index: 2 };
    expect(await outcome(work, 2000)).toBe('done');
  });

  it('is refused, and not in doubt, where another node has taken over before it arrived', async () => {
    database.requestsLost = 1;
    const work = put('k');
    await clock.advance(50);
    database.head = { ...database.head, epoch: 7 };
    expect(await outcome(work, 2000)).toMatchObject({ code: 'epoch-lost' });
    expect(database.values.has('k')).toBe(false);
    expect(active.ha.state().role).toBe('standby');
  });

  it('is not called refused because a later attempt was', async () => {
    database.answersLost = 1;
    database.refusals = 2;
    expect(await outcome(put('k'), 2000)).toBe('done');
    expect(database.groups).toHaveLength(1);
    database.refusals = 1;
    expect(await outcome(put('l'), 1000)).toMatchObject({ code: 'disk' });
    expect(await outcome(put('l'), 1000)).toBe('done');
  });

  it('does not end the next reign of the node that sent it', async () => {
    database.requestsLost = 10;
    const work = put('k');
    await clock.advance(20);
    database.away = true;
    await clock.advance(LEASE_MS);
    expect(epochOf(active)).toBe(0);
    database.away = false;
    expect(await outcome(work, 8000)).toMatchObject({ code: 'epoch-lost' });
    await clock.advance(LEASE_MS);
    expect(epochOf(active)).toBe(2);
    expect(await outcome(put('l'), 1000)).toBe('done');
    expect([...database.values.keys()]).toEqual(['l']);
  });

  it.each([
    ['goes on when the database is back', 1, 2],
    ['leaves the store to one that has claimed it meanwhile', 7, 0],
  ])('by a node without a lock, which %s', async (_name, claimed, expected) => {
    database = new FakeDatabase();
    active = await openNode('alone', database, clock, { solo: true });
    active.ha.start();
    await clock.advance(500);
    database.away = true;
    expect(await outcome(put('k'), DOUBT_MS_MAX + 1000)).toMatchObject({ code: 'in-doubt' });
    database.head = { ...database.head, epoch: claimed };
    database.away = false;
    await clock.advance(1000);
    expect([epochOf(active), active.ha.isReplaced]).toEqual([expected, expected === 0]);
  });

  it('is in doubt where the database stays away', async () => {
    database.requestsLost = 1;
    const work = put('k');
    await clock.advance(20);
    database.away = true;
    expect(await outcome(work, DOUBT_MS_MAX + 1000)).toMatchObject({ code: 'in-doubt' });
  });
});

describe('writing', () => {
  it('puts what comes at once into groups, in order, as large as the store wants them', async () => {
    const writes = Array.from({ length: 25 }, (_, index) => put(`k${String(index).padStart(2, '0')}`));
    await clock.advance(100);
    const results = await Promise.all(writes);
    expect(results.map(({ index }) => index)).toEqual(Array.from({ length: 25 }, (_, index) => index + 1));
    expect(database.groups.map(({ batches }) => batches?.length)).toEqual([10, 10, 5]);
  });

  it('refuses a batch or a value that is too large, and says what could be done', async () => {
    const ops = Array.from({ length: 101 }, (_, index) => ({ kind: 'delete' as const, key: `k${String(index)}` }));
    const refused = active.write({ epoch: 1, ops });
    await expect(refused).rejects.toMatchObject({ code: 'too-large', message: expect.stringContaining('less') });
    await expect(put('k', 'x'.repeat(5_001))).rejects.toMatchObject({ code: 'too-large' });
    await expect(put('k', 'x'.repeat(5_000))).resolves.toEqual({ index: 1 });
  });

  it('blames one batch that the database does not take, and none of those beside it', async () => {
    database.takesBytes = 10;
    const work = [put('a'), put('b', 'x'.repeat(11)), put('c')].map((written) => outcome(written, 1000));
    expect(await Promise.all(work)).toEqual(['done', expect.objectContaining({ code: 'too-large' }), 'done']);
    expect([...database.values.keys()]).toEqual(['a', 'c']);
    expect(database.groups.map(({ first }) => first)).toEqual([1, 2]);
  });
});

describe('a database that refuses writes', () => {
  const log: string[] = [];
  beforeEach(async () => {
    log.length = 0;
    const note = (text: string): void => void log.push(text);
    await active.ha.stop();
    active = await openNode('b', database, clock, { log: { ...silentLog, error: note, info: note } });
    active.ha.start();
    await clock.advance(500);
    log.length = 0;
  });

  it('is noticed, and said once until it takes them again, whether anybody writes or not', async () => {
    database.readOnly = true;
    for (let write = 0; write < 20; write++) expect(await outcome(put('k'), 1000)).toMatchObject({ code: 'disk' });
    expect(active.refusesWrites).toBe(true);
    expect(log).toEqual(['the storage rejected a write', expect.stringContaining('rejects all writes')]);
    expect(active.ha.state().role).toBe('active');
    database.readOnly = false;
    await clock.advance(3000);
    expect(active.refusesWrites).toBe(false);
    expect(log.slice(2)).toEqual(['the database accepts writes again']);
    expect(database.values.size).toBe(0);
  });

  it('is none if it refused but one', async () => {
    database.refusals = 1;
    expect(await outcome(put('k'), 1000)).toMatchObject({ code: 'disk' });
    await clock.advance(100);
    expect([active.refusesWrites, log]).toEqual([false, ['the storage rejected a write']]);
  });
});

describe('a database that tells the news and serves no data', () => {
  it('is noticed, also once nobody asks any more, and so is the end of it', async () => {
    expect(await outcome(put('k'), 1000)).toBe('done');
    database.dataLocked = true;
    expect(await outcome(active.get('k'), 6000)).toMatchObject({ code: 'no-leader' });
    expect(active.silentMs()).toBeLessThan(1500);
    expect(active.dataFailsMs()).toBeGreaterThan(4000);
    await clock.advance(60_000);
    expect(active.dataFailsMs()).toBeGreaterThan(60_000);
    database.dataLocked = false;
    await clock.advance(1500);
    expect(active.dataFailsMs()).toBe(0);
  });
});

describe('a standby', () => {
  let standby: RemoteBackend;
  const told: AppliedBatch[] = [];

  beforeEach(async () => {
    told.length = 0;
    standby = await openNode('b', database, clock);
    standby.ha.start();
    await clock.advance(500);
    standby.subscribe((batch) => told.push(batch));
  });

  it('is told of every batch before a read after the barrier', async () => {
    for (let round = 1; round <= 7; round++) {
      await put('k', String(round));
      await standby.readBarrier();
      expect(standby.appliedIndex()).toBe(round);
      expect(told.map(({ index }) => index)).toEqual(Array.from({ length: round }, (_, at) => at + 1));
    }
  });

  it('holds back a value that it has yet to hear of', async () => {
    await put('k', 'new');
    expect(told).toEqual([]);
    expect(Buffer.from((await standby.get('k')) ?? []).toString()).toBe('new');
    expect(told).toEqual([{ index: 1, keys: ['k'] }]);
  });

  it('reads everything anew where the feed does not reach back', async () => {
    for (const key of ['a', 'b', 'c']) await put(key);
    database.groups = database.groups.slice(2);
    await standby.readBarrier();
    expect(told).toEqual([{ index: 3, keys: [], everything: true }]);
    await put('d');
    await standby.readBarrier();
    expect(told.at(-1)).toEqual({ index: 4, keys: ['d'] });
  });

  it('reads everything anew where the store went back in time', async () => {
    for (const key of ['a', 'b', 'c']) await put(key);
    await standby.readBarrier();
    database.head = { ...database.head, index: 1 };
    database.groups = database.groups.slice(0, 1);
    await standby.readBarrier();
    expect(told.at(-1)).toEqual({ index: 1, keys: [], everything: true });
  });

  it('reads everything anew where an entry of the feed cannot be read, and goes on', async () => {
    await put('a');
    await standby.readBarrier();
    await put('b');
    await put('c');
    const [first, second, third] = database.groups;
    if (!first || !second || !third) throw new Error('there are three groups');
    database.groups = [first, { ...second, batches: undefined }, third];
    await standby.readBarrier();
    expect(told.at(-1)).toEqual({ index: 3, keys: [], everything: true });
    await put('d');
    await standby.readBarrier();
    expect(told.at(-1)).toEqual({ index: 4, keys: ['d'] });
  });

  it('may see a write before the active node has its answer, which then reads nothing older', async () => {
    await put('k', 'old');
    const { promise, resolve } = Promise.withResolvers<undefined>();
    database.answersHeld = promise.then(() => undefined);
    const work = put('k', 'new');
    await clock.advance(50);
    await standby.readBarrier();
    expect(Buffer.from((await standby.get('k')) ?? []).toString()).toBe('new');
    let passed = false;
    const barrier = Promise.resolve(active.readBarrier()).then(() => {
      passed = true;
    });
    await clock.advance(50);
    expect([passed, active.appliedIndex()]).toEqual([false, 1]);
    resolve(undefined);
    await clock.advance(50);
    await barrier;
    expect(active.appliedIndex()).toBe(2);
    await work;
    expect(active.readBarrier()).toBeUndefined();
  });

  it('asks once for all reads that come together', async () => {
    let feeds = 0;
    const original = database.refuseAway.bind(database);
    database.refuseAway = () => {
      feeds++;
      original();
    };
    await Promise.all(Array.from({ length: 500 }, () => standby.readBarrier()));
    expect(feeds).toBeLessThanOrEqual(2);
  });

  it('says that nobody leads where the database stays away, and that time is up where the reader leaves', async () => {
    database.away = true;
    expect(await outcome(Promise.resolve(standby.readBarrier()), 6000)).toMatchObject({ code: 'no-leader' });
    const leaves = Promise.resolve(standby.readBarrier(AbortSignal.abort()));
    expect(await outcome(leaves, 6000)).toMatchObject({ code: 'deadline' });
  });
});

describe('a standby that does not poll for a while', () => {
  /** Its clock stands still, so it learns of nothing before a read barrier. */
  async function openStandby(): Promise<{ readonly standby: RemoteBackend; readonly told: AppliedBatch[] }> {
    const standby = await openNode('b', database, new TrialClock());
    const told: AppliedBatch[] = [];
    standby.subscribe((batch) => told.push(batch));
    return { standby, told };
  }

  it.each([
    ['it has followed', ['lost'], ['revoked', 'later']],
    ['it has followed, up to the same index', ['lost'], ['revoked']],
    ['it has started with', [], ['revoked', 'later']],
  ])('notices that a restore and new writes have replaced a write that %s', async (_name, followed, written) => {
    await put('kept');
    if (followed.length === 0) await put('lost');
    const { standby, told } = await openStandby();
    for (const key of followed) await put(key);
    await standby.readBarrier();

    database.head = { ...database.head, index: 1 };
    database.groups = database.groups.slice(0, 1);
    await clock.advance(2000);
    for (const key of written) await put(key);
    await standby.readBarrier();
    expect(told.at(-1)).toEqual({ index: database.head.index, keys: [], everything: true });
    expect(standby.wentBack).toBe(true);
  });

  it('notices a restore and new writes up to the same index, although it has reloaded last', async () => {
    const { standby, told } = await openStandby();
    for (const key of ['kept', 'lost']) await put(key);
    const groups = database.groups.splice(0);
    await standby.readBarrier();

    database.head = { ...database.head, index: 1 };
    database.groups = groups.slice(0, 1);
    await clock.advance(2000);
    await put('revoked');
    told.length = 0;
    await standby.readBarrier();
    expect(told).toEqual([{ index: 2, keys: [], everything: true }]);
  });

  it('returns no value of a write that a restore removes while the read waits for the feed', async () => {
    const standbyClock = new TrialClock();
    const standby = await openNode('b', database, standbyClock);
    await put('token');
    const reading = standby.get('token');
    // The database responds to the read, and to nothing after it.
    database.refuseAway = () => {
      database.refuseAway = FakeDatabase.prototype.refuseAway;
      database.away = true;
    };
    await standbyClock.advance(0);

    Object.assign(database, { away: false, head: { ...database.head, index: 0 }, groups: [], values: new Map() });
    await clock.advance(2000);
    await put('other');
    await standby.readBarrier();
    expect(await reading).toBeUndefined();
  });

  it('returns no value of an older state before it has announced the rollback', async () => {
    const standbyClock = new TrialClock();
    await put('token');
    await put('revocation');
    const standby = await openNode('b', database, standbyClock);
    database.head = { ...database.head, index: 1 };
    const wentBack = standby.get('token').then(() => standby.wentBack);
    await standbyClock.advance(200);
    expect(await wentBack).toBe(true);
  });

  it('reloads nothing after a mere change of the active node', async () => {
    await put('a');
    const { standby, told } = await openStandby();
    for (const key of ['b', 'c']) {
      await active.ha.stop();
      active.ha.start();
      await clock.advance(500);
      await put(key);
      await standby.readBarrier();
    }
    expect(told).toEqual([
      { index: 2, keys: ['b'] },
      { index: 3, keys: ['c'] },
    ]);
  });
});

it('a node that is cut off from the database fails its reads and the write under way, and recovers', async () => {
  const answered = Promise.withResolvers<undefined>();
  database.answersHeld = answered.promise;
  const write = put('k');
  await clock.advance(50);
  database.away = true;
  await clock.advance(LEASE_MS);
  const ended = Promise.allSettled([write, active.get('k'), active.readBarrier()]);
  active.abandonCalls();
  expect(await ended).toMatchObject(['in-doubt', 'no-leader', 'no-leader'].map((code) => ({ reason: { code } })));
  database.away = false;
  answered.resolve(undefined);
  await clock.advance(LEASE_MS);
  expect(await outcome(put('l'), 1000)).toBe('done');
  expect([...database.values.keys()]).toEqual(['k', 'l']);
});
