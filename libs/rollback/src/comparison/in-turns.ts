import { loopShare } from '@coffer/kernel';

/** Iterates without blocking the event loop, which Raft's heartbeats share. */
export async function* inTurns<T>(items: Iterable<T>): AsyncGenerator<T> {
  for (const item of items) {
    await loopShare();
    yield item;
  }
}
