import { ROOT_NAMESPACE } from '@coffer/sdk';
import { Backlog } from './backlog.ts';
import { LiveEvent } from './live-event.ts';
import { missedEvent } from './notice.ts';
import { Subscription } from './subscription.ts';

const eventOf = (id: string, count = 0): LiveEvent =>
  new LiveEvent(missedEvent(id, 0, ROOT_NAMESPACE, count), 'vault://test', () => '');

describe('a subscription', () => {
  let closed = 0;
  let subscription: Subscription;
  beforeEach(() => {
    closed = 0;
    subscription = new Subscription({
      wordsOf: ({ record }) =>
        Buffer.from(record.id === 'notice' ? `missed ${String(record.metadata.count)}` : record.id),
      noticeOf: (count) => eventOf('notice', count),
      closed: () => void closed++,
      backlog: new Backlog(),
    });
  });
  const next = async (): Promise<string | undefined> => {
    const { value } = await subscription.next();
    return value && Buffer.from(value).toString();
  };

  it('gives events in their order, also to who waits for them', async () => {
    const waited = next();
    for (const id of ['a', 'b']) subscription.take(eventOf(id));
    expect([await waited, await next()]).toEqual(['a', 'b']);
  });

  it('tells who is slow how many events are missing, at their place', async () => {
    for (let id = 1; id <= 1003; id++) subscription.take(eventOf(String(id)));
    expect(await next()).toBe('1');
    subscription.take(eventOf('later'));
    for (let id = 2; id <= 1000; id++) expect(await next()).toBe(String(id));
    expect([await next(), await next()]).toEqual(['missed 3', 'later']);
  });

  it('tells of events that were lost on the way', async () => {
    const waited = next();
    subscription.miss(2);
    expect(await waited).toBe('missed 2');
  });

  it('ends behind what waits, and once', async () => {
    subscription.take(eventOf('a'));
    subscription.end();
    subscription.end();
    subscription.take(eventOf('b'));
    expect([await next(), await next(), closed]).toEqual(['a', undefined, 1]);
  });

  it('ends for who goes away while he waits', async () => {
    const waited = next();
    await subscription.return();
    expect([await waited, closed]).toEqual([undefined, 1]);
  });
});
