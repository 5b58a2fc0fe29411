import { jest } from '@jest/globals';
import type { Clock, Secret } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { ChangeTable } from './change-table.ts';
import type { GivenAgain } from './answer-again.ts';
import { KeptAnswers } from './kept-answers.ts';
import type { CoreServices } from './node-status.ts';
import type { Rendered } from './outcome.ts';
import { world } from './pipeline-world.fixture.ts';

const question = { text: 'GET /v1/kv/item/a', peer: '10.0.0.1', listener: {} };
const asked = { question, connection: { remotePort: 9 }, newId: () => 'r2' };

/** A node that has answered the question once. */
async function answered(audit = true) {
  const w = world();
  const services = w.services as { -readonly [N in keyof CoreServices]: CoreServices[N] };
  if (!audit) services.audit = { ...services.audit, enabled: false };
  w.state.handler = (context) => {
    context.validUntil(Number.POSITIVE_INFINITY);
    return { data: { value: 'v' } };
  };
  const first = await w.pipeline.handle(w.request(), question);
  w.events.splice(0);
  w.order.splice(0);
  return { ...w, services, first };
}

const textOf = (rendered: Rendered | undefined): string => (typeof rendered?.body === 'string' ? rendered.body : '');

describe('an answer that is given again', () => {
  it('is that of before with another id, and no handler has a part in it', async () => {
    const w = await answered(false);
    const again = w.pipeline.answerAgain(asked);
    // At once: nothing has to be waited for.
    expect(again).toMatchObject({ ...w.first, body: textOf(w.first).replace('r1', 'r2') });
    expect(w.order).toEqual(['barrier']);
  });

  it('is no other than the one that somebody knows by its text', async () => {
    const w = await answered(false);
    const { kept: only } = (await w.pipeline.answerAgain(asked)) ?? {};
    expect(only && w.pipeline.answerAgain({ ...asked, only })).toMatchObject({ kept: only });
    expect(only && w.pipeline.answerAgain({ ...asked, only: { ...only } })).toBeUndefined();
  });

  it('ends after two minutes: on the whole way the use of its token is noted', async () => {
    const w = await answered(false);
    const used = jest.fn();
    w.services.activity = { used };
    const { kept } = (await w.pipeline.answerAgain(asked)) ?? {};
    expect(used).not.toHaveBeenCalled();
    expect(kept?.basis.untilMs).toBe((kept?.run.nowMs ?? 0) + 120_000);
    await w.pipeline.handle(w.request(), question);
    expect(used).toHaveBeenCalledWith(expect.objectContaining({ accessor: 'a1' }), kept?.run.nowMs);
  });

  it('is recorded as its own request, before it and after it', async () => {
    const w = await answered();
    expect(textOf(await w.pipeline.answerAgain(asked))).toContain('"request_id":"r2"');
    const asking = { id: 'r2', connection: { remotePort: 9 } };
    expect(w.events).toMatchObject([
      { type: 'again', event: { asking, token: { accessor: 'a1' }, response: { data: { value: 'v' } } } },
    ]);
  });

  it('is given to nobody where no device records it', async () => {
    const w = await answered();
    const { kept } = w.first as GivenAgain;
    w.state.auditFails.add('again');
    await expect(w.pipeline.answerAgain(asked)).rejects.toMatchObject({ code: 'audit-failed' });
    const recorded = w.pipeline.record(kept, { id: 'r3', connection: asked.connection, atMs: 0 });
    await expect(recorded).rejects.toMatchObject({ code: 'audit-failed' });
  });

  it('waits until the node knows the newest state, and is judged by that', async () => {
    const w = await answered(false);
    const { promise, resolve } = Promise.withResolvers<void>();
    w.services.barrier.readBarrier = () => promise;
    const again = w.pipeline.answerAgain(asked);
    await w.services.transactor.run((tx) => tx.put('sys/token/id/s1', Buffer.from('{}')));
    resolve();
    expect(await again).toBeUndefined();
  });

  it('is not given where the node cannot know the newest state, nor once it is sealed', async () => {
    const w = await answered(false);
    w.services.barrier.readBarrier = () => Promise.reject(new Error('no leader'));
    expect(await w.pipeline.answerAgain(asked)).toBeUndefined();
    w.services.barrier.readBarrier = () => {
      w.state.sealed = true;
      return Promise.resolve();
    };
    expect(await w.pipeline.answerAgain(asked)).toBeUndefined();
    expect(w.pipeline.answerAgain(asked)).toBeUndefined();
  });

  it('is not given by a standby that does not know the time any more', async () => {
    const w = await answered(false);
    w.state.role = 'standby';
    expect(w.pipeline.answerAgain(asked)).toBeDefined();
    w.state.knowsTime = false;
    expect(w.pipeline.answerAgain(asked)).toBeUndefined();
  });

  it('ends with the rule that allowed it, though only others are left when it is kept', async () => {
    const w = await answered(false);
    const other = { ...question, text: 'GET /v1/kv/item/b' };
    const acl = w.acl as { validUntilMs: number };
    acl.validUntilMs = 1_700_000_000_000;
    w.state.handler = (context) => {
      acl.validUntilMs = Number.POSITIVE_INFINITY;
      context.validUntil(Number.POSITIVE_INFINITY);
      return { data: { value: 'v' } };
    };
    await w.pipeline.handle(w.request({ path: 'kv/item/b' }), other);
    expect(w.pipeline.answerAgain({ ...asked, question: other })).toBeUndefined();
  });

  it('is not looked for without a leader, so that nobody waits for one twice', async () => {
    const w = await answered(false);
    w.state.role = 'standby';
    w.state.leaderKnown = false;
    expect(w.pipeline.answerAgain(asked)).toBeUndefined();
    expect(w.order).not.toContain('barrier');
  });

  it('counts for limits of requests, and is not given to who is beyond one', async () => {
    const w = await answered(false);
    const judged: string[] = [];
    const refusals: RequestError[] = [];
    w.services.stages = {
      'rate-limit': ({ request }) => {
        judged.push(request.connection.remoteAddress);
        const [refusal] = refusals;
        return refusal && { refusal };
      },
    };
    expect(await w.pipeline.answerAgain(asked)).toBeDefined();
    refusals.push(new RequestError('quota-exceeded'));
    expect(await w.pipeline.answerAgain(asked)).toBeUndefined();
    expect(judged).toEqual(['10.0.0.1', '10.0.0.1']);
  });

  it('is free only where nothing is done for each time', async () => {
    const w = await answered(false);
    const isFree = async (): Promise<boolean | undefined> => (await w.pipeline.answerAgain(asked))?.isFree;
    expect([w.first, await isFree()]).toMatchObject([{ isFree: true }, true]);
    w.services.stages = { 'rate-limit': () => ({}) };
    expect(await isFree()).toBe(false);
    expect(await w.pipeline.handle(w.request(), question)).toMatchObject({ isFree: false });
    w.services.stages = { 'rate-limit': () => undefined };
    expect(await isFree()).toBe(true);
    w.services.audit = { ...w.services.audit, enabled: true };
    expect(await isFree()).toBe(false);
  });

  it('is kept by nobody where there is no room for it', async () => {
    const w = await answered(false);
    const clock = { nowMs: () => 0 } as unknown as Clock;
    w.services.answers = new KeptAnswers({ subscribe: () => () => undefined }, {}, clock, 1);
    const { text } = question;
    const told = await w.pipeline.handle(w.request(), { ...question, text: `${text}?` });
    expect(told).not.toHaveProperty('kept');
  });

  it('is forgotten when the node is sealed, by all threads', async () => {
    const w = await answered(false);
    const { kept } = (await w.pipeline.answerAgain(asked)) ?? {};
    const changes = new ChangeTable(w.services.answers.memory);
    expect(kept && changes.holds(kept.basis, 0)).toBe(true);
    w.services.answers.close();
    expect(kept && changes.holds(kept.basis, 0)).toBe(false);
    expect(w.pipeline.answerAgain(asked)).toBeUndefined();
    await w.pipeline.handle(w.request(), question);
    expect(w.pipeline.answerAgain(asked)).toBeUndefined();
  });
});

describe('a node that threads ask whether it has the newest state', () => {
  it('says so where it can find out', async () => {
    const w = await answered();
    expect(w.pipeline.hasNewest()).toBe(true);
    const { promise, resolve } = Promise.withResolvers<void>();
    w.services.barrier.readBarrier = () => promise;
    const told = w.pipeline.hasNewest();
    resolve();
    expect(await told).toBe(true);
  });

  it.each<readonly [string, Partial<Awaited<ReturnType<typeof answered>>['state']>]>([
    ['sealed', { sealed: true }],
    ['without a leader', { role: 'standby', leaderKnown: false }],
    ['a standby that does not know the time', { role: 'standby', knowsTime: false }],
  ])('denies it %s, also if it came to be so while it was found out', async (_, change) => {
    const w = await answered();
    w.services.barrier.readBarrier = () => Promise.resolve();
    const told = w.pipeline.hasNewest();
    Object.assign(w.state, change);
    expect([await told, w.pipeline.hasNewest()]).toEqual([false, false]);
  });

  it('denies it where no majority answers', async () => {
    const w = await answered();
    w.services.barrier.readBarrier = () => Promise.reject(new Error('no leader'));
    expect(await w.pipeline.hasNewest()).toBe(false);
  });
});

describe('an answer that holds far more than its text', () => {
  it.each<readonly [string, (w: ReturnType<typeof world>) => unknown, unknown]>([
    ['by its token', (w) => withMetadata(w, 'x'.repeat(900_000)), 'v'],
    ['by its members', () => undefined, Array.from({ length: 20_000 }, () => ({}))],
  ])('is not kept (%s)', async (_, prepare, value) => {
    const w = world();
    prepare(w);
    w.state.handler = (context) => {
      context.validUntil(Number.POSITIVE_INFINITY);
      return { data: { value } };
    };
    const given = await w.pipeline.handle(w.request(), question);
    expect([given.status, 'kept' in given]).toEqual([200, false]);
  });

  it('counts the certificates that its client has shown', async () => {
    const w = await answered();
    const connection = { remoteAddress: '10.0.0.1', remotePort: 1, clientCertificates: ['x'.repeat(40_000)] };
    const { kept } = (await w.pipeline.handle(w.request({ connection }), question)) as GivenAgain;
    expect(kept.bytes).toBeGreaterThan(40_000);
  });

  it('holds no rules, of which each change of a policy makes new ones', async () => {
    expect(((await answered()).first as GivenAgain).kept.run.acl).toBeUndefined();
  });
});

function withMetadata({ services: { tokens } }: ReturnType<typeof world>, note: string): void {
  const lookup = tokens.lookup.bind(tokens);
  Object.assign(tokens, {
    lookup: async (token: Secret<string>) => ({ ...(await lookup(token)), metadata: { note } }),
  });
}
