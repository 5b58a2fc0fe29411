import type { Message } from '../index.ts';
import { Solo, entriesOf } from './solo.ts';
import type { Said } from './solo.ts';

export const heartbeat = (term: number): Said => ({ kind: 'heartbeat', term, commit: 0, round: 0 });
export const voteReply = (term: number, reject = false): Said => ({ kind: 'vote-reply', term, reject });
export const vote = (term: number, lastIndex: number, lastTerm: number, transfer = false): Said => ({
  kind: 'vote',
  term,
  lastIndex,
  lastTerm,
  transfer,
});
export const append = (term: number, prev: readonly [number, number], terms: readonly number[], commit = 0): Said => ({
  kind: 'append',
  term,
  prevTerm: prev[0],
  prevIndex: prev[1],
  entries: entriesOf(terms, prev[1] + 1),
  commit,
});
export const matched = (term: number, index: number): Said => ({
  kind: 'append-reply',
  term,
  index,
  reject: false,
  hintIndex: 0,
  hintTerm: 0,
});

export function ofKind<K extends Message['kind']>(messages: readonly Message[], kind: K): (Message & { kind: K })[] {
  return messages.filter((message): message is Message & { kind: K } => message.kind === kind);
}

export function candidate(settings: ConstructorParameters<typeof Solo>[0] = {}): Solo {
  const solo = new Solo(settings);
  solo.raft.campaign();
  solo.drain();
  const { term } = solo.raft.status();
  for (const peer of [2, 3, 4, 5]) solo.hear(peer, { kind: 'pre-vote-reply', term: term + 1, reject: false });
  return solo;
}

export function leader(settings: ConstructorParameters<typeof Solo>[0] = {}): Solo {
  const solo = new Solo(settings);
  solo.becomeLeader();
  return solo;
}
