/** A disk that went back: see `outdated.ts`. */
import type { Holding, Message } from './index.ts';
import { Solo } from './transcript/solo.ts';
import type { Said } from './transcript/solo.ts';

const heartbeat = (commit: number): Said => ({ kind: 'heartbeat', term: 1, commit, round: 0 });
const acknowledges = (index: number): Said => ({
  kind: 'append-reply',
  term: 1,
  index,
  reject: false,
  hintIndex: 0,
  hintTerm: 0,
});

describe('a node whose disk went back', () => {
  it('learns it from a leader that knows of more, tells its host once, and says nothing else', () => {
    const solo = new Solo({ id: 2, terms: [1, 1], commit: 1 });
    // What it was about to say may be a promise that it gave to another before.
    solo.raft.step({
      kind: 'vote',
      from: 3,
      to: 2,
      term: 1,
      lastIndex: 2,
      lastTerm: 1,
      transfer: false,
    });
    solo.raft.step({ ...heartbeat(3), from: 1, to: 2 } as Message);
    const ready = solo.raft.ready();
    expect(ready).toMatchObject({ outdated: true, earlyMessages: [] });
    expect(ready.messages).toMatchObject([{ kind: 'append-reply', to: 1, reject: true, index: 2, hintIndex: 3 }]);
    solo.raft.advance();
    expect(solo.raft.hasReady()).toBe(false);
  });

  it('does not take a heartbeat of what it has for a proof', () => {
    const solo = new Solo({ id: 2, terms: [1, 1], commit: 1 });
    expect(solo.hear(1, heartbeat(2))).toMatchObject([{ kind: 'heartbeat-reply' }]);
  });

  it('neither votes nor campaigns nor acknowledges nor reads, also after a restart', () => {
    const { log, hardState } = new Solo({ id: 2, terms: [1, 1], commit: 1 });
    const solo = new Solo({ id: 2, terms: log.all().map(({ term }) => term), ...hardState, outdated: true });
    solo.drain();
    const asks = { term: 5, lastIndex: 9, lastTerm: 4, transfer: true } as const;
    expect(solo.hear(3, { kind: 'pre-vote', ...asks })).toEqual([]);
    expect(solo.hear(3, { kind: 'vote', ...asks })).toEqual([]);
    expect(solo.hear(1, { kind: 'timeout-now', term: 1 })).toEqual([]);
    const entries = [{ kind: 'empty' as const, term: 1, index: 3 }];
    expect(solo.hear(1, { kind: 'append', term: 1, prevIndex: 2, prevTerm: 1, entries, commit: 1 })).toEqual([]);
    expect(solo.tick(50)).toEqual([]);
    solo.raft.campaign();
    solo.raft.readIndex(7);
    expect(solo.drain()).toEqual([]);
    expect(solo.states).toEqual([{ request: 7, failed: true }]);
    expect(solo.hardState.term).toBe(1);
    // The next leader is told, too.
    expect(solo.hear(3, { ...heartbeat(0), term: 6 } as Said)).toMatchObject([{ to: 3, term: 6, reject: true }]);
  });
});

describe('a node whose leader went back, and most others with it', () => {
  const leaderOf = (term: number, prevIndex: number, terms: readonly number[]): Said => ({
    kind: 'append',
    term,
    prevIndex,
    prevTerm: 1,
    entries: terms.map((entryTerm, at) => ({ kind: 'empty', term: entryTerm, index: prevIndex + 1 + at })),
    commit: prevIndex,
  });

  it.each([
    ['the entries differ', leaderOf(5, 2, [5])],
    ['the entry before them differs', leaderOf(5, 3, [5])],
  ])('confirms none of what it committed, tells its host once, and counts for nothing: %s', (_, said) => {
    const solo = new Solo({ id: 3, terms: [1, 1, 2, 2], commit: 4 });
    solo.raft.step({ ...said, from: 1, to: 3 } as Message);
    expect(solo.raft.ready()).toMatchObject({ diverged: true, messages: [], earlyMessages: [] });
    solo.raft.advance();
    expect(solo.raft.hasReady()).toBe(false);
    expect(solo.hear(1, { ...heartbeat(2), term: 5 } as Said)).toMatchObject([
      { reject: true, index: 4, hintIndex: 5 },
    ]);
    expect(solo.tick(50)).toEqual([]);
  });

  it('takes an old append of what it has for what it is', () => {
    const solo = new Solo({ id: 3, terms: [1, 1, 1, 1], commit: 4 });
    expect(solo.hear(1, { ...leaderOf(1, 1, [1, 1]) } as Said)).toMatchObject([{ reject: false, index: 4 }]);
  });

  it('knows later terms from those of a life that was forgotten', () => {
    const terms = [3, 700].map((leap) => {
      const config = { termSpread: 1000, random: (below: number) => (below === 1000 ? leap : 0) };
      const solo = new Solo({ terms: [1], commit: 1, config });
      solo.raft.campaign();
      solo.hear(2, { kind: 'pre-vote-reply', term: 2, reject: false, held: 0 } as Said);
      return solo.hardState.term;
    });
    expect(terms).toEqual([5, 702]);
  });
});

describe('a leader with a follower whose disk went back', () => {
  const saysSo: Said = { kind: 'append-reply', term: 1, index: 1, reject: true, hintIndex: 2, hintTerm: 0 };

  it('counts nothing that it acknowledged, even if that comes late', () => {
    const solo = new Solo({ voters: [1, 2, 3, 4, 5] });
    solo.becomeLeader();
    solo.raft.propose([new Uint8Array(1)]);
    solo.drain();
    solo.hear(2, acknowledges(2));
    solo.hear(2, saysSo);
    solo.hear(2, acknowledges(2));
    solo.hear(3, acknowledges(2));
    expect(solo.raft.status()).toMatchObject({ commit: 0 });
    expect(solo.raft.status().progress[1]).toMatchObject({ match: 0 });
    solo.hear(4, acknowledges(2));
    expect(solo.raft.status()).toMatchObject({ commit: 2 });
  });

  it('does not read with its confirmation, nor lead by it', () => {
    const solo = new Solo({});
    solo.becomeLeader();
    for (const peer of [2, 3]) solo.hear(peer, acknowledges(1));
    solo.hear(2, saysSo);
    solo.raft.readIndex(1);
    solo.drain();
    solo.hear(2, { kind: 'heartbeat-reply', term: 1, round: 1 });
    expect(solo.states).toEqual([]);
    for (let ticks = 0; ticks < 12; ticks++) {
      solo.tick(1);
      solo.hear(2, { kind: 'heartbeat-reply', term: 1, round: 1 });
    }
    expect(solo.raft.status().role).toBe('follower');
  });

  it('does not take a refusal for that: it may be older than what was acknowledged', () => {
    const solo = new Solo({});
    solo.becomeLeader();
    solo.hear(2, acknowledges(1));
    solo.hear(2, { kind: 'append-reply', term: 1, index: 1, reject: true, hintIndex: 0, hintTerm: 0 });
    expect(solo.raft.status().progress[1]).toMatchObject({ match: 1 });
  });
});

describe('what members hold outlives the leader that found it out', () => {
  const telling = (held: readonly Holding[]): Said => ({ ...heartbeat(1), held }) as Said;
  const held = [
    { peer: 1, index: 3 },
    { peer: 3, index: 3 },
  ];

  it('a leader tells it with its heartbeats: what was acknowledged and is committed', () => {
    const solo = new Solo({ voters: [1, 2, 3] });
    solo.becomeLeader();
    solo.hear(2, acknowledges(1));
    solo.raft.propose([new Uint8Array(1)]);
    solo.drain();
    solo.hear(3, acknowledges(2));
    const [told] = solo.tick(1);
    expect(told).toMatchObject({ kind: 'heartbeat', to: 2, commit: 1 });
    expect((told as Message & { kind: 'heartbeat' }).held).toEqual([
      { peer: 1, index: 2 },
      { peer: 2, index: 1 },
      { peer: 3, index: 2 },
    ]);
  });

  it('the next one begins with that, and never sends again what a node had', () => {
    const solo = new Solo({ id: 2, terms: [1, 1, 1], commit: 1 });
    solo.hear(1, telling(held));
    solo.becomeLeader();
    expect(solo.raft.status().progress).toMatchObject([{ match: 3 }, { match: 4 }, { match: 3 }]);
    const refusal = { kind: 'append-reply', term: 2, index: 3, reject: true, hintIndex: 1, hintTerm: 1 } as const;
    expect(solo.hear(3, refusal)).toEqual([]);
    expect(solo.tick(1)).toMatchObject([
      { to: 1, commit: 3 },
      { to: 3, commit: 3 },
    ]);
  });

  it('a candidate says it to those whose vote it wants, who give none if they have less', () => {
    const candidate = new Solo({ id: 2, terms: [1, 1, 1], commit: 1 });
    candidate.hear(1, telling(held));
    candidate.raft.campaign();
    const question = candidate.drain().find(({ to }) => to === 3) as Message;
    expect(question).toMatchObject({ kind: 'pre-vote', held: 3 });
    const solo = new Solo({ id: 3, terms: [1, 1], commit: 1 });
    solo.raft.step(question);
    expect(solo.raft.ready()).toMatchObject({ outdated: true, messages: [] });
  });

  it('a voter says it to a candidate that has less, and gives it no vote', () => {
    // The log of the voter is behind, too: it would take that of the candidate for good enough.
    const voter = new Solo({ id: 2, terms: [1], commit: 1 });
    voter.hear(1, telling(held));
    voter.tick(10);
    const [answer] = voter.hear(3, { kind: 'vote', term: 9, lastIndex: 2, lastTerm: 1, transfer: false });
    expect(answer).toMatchObject({ kind: 'vote-reply', reject: true, held: 3 });
    const solo = new Solo({ id: 3, terms: [1, 1], commit: 1 });
    solo.raft.step(answer as Message);
    expect(solo.raft.ready().outdated).toBe(true);
  });

  it('a snapshot is taken only from a leader that has said it before, or nobody would notice', () => {
    const solo = new Solo({ id: 3, terms: [1, 1], commit: 1 });
    const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [] };
    const snapshot: Said = { kind: 'snapshot', term: 2, snapshot: { index: 9, term: 2, membership } };
    expect(solo.hear(1, snapshot)).toEqual([]);
    solo.hear(1, { ...heartbeat(2), term: 2 } as Said);
    expect(solo.hear(1, snapshot)).toMatchObject([{ kind: 'append-reply', index: 9 }]);
    // Another leader, which may know more.
    solo.hear(2, { kind: 'append', term: 3, prevIndex: 9, prevTerm: 2, entries: [], commit: 9 });
    expect(solo.hear(2, { ...snapshot, term: 3, snapshot: { index: 12, term: 3, membership } } as Said)).toEqual([]);
  });

  it('nobody else is remembered, and no member after its removal', () => {
    const solo = new Solo({ id: 2, terms: [1, 1, 1], commit: 1 });
    solo.hear(1, telling([...held, { peer: 77, index: 9 }]));
    const change = { kind: 'enter', steps: [{ kind: 'remove', peer: 3 }], context: new Uint8Array() } as const;
    const entries = [{ kind: 'membership', term: 1, index: 4, change }] as const;
    solo.hear(1, { kind: 'append', term: 1, prevIndex: 3, prevTerm: 1, entries, commit: 4 });
    solo.becomeLeader();
    const [told] = solo.tick(1);
    expect((told as Message & { kind: 'heartbeat' }).held?.map(({ peer }) => peer)).toEqual([1, 2]);
  });
});
