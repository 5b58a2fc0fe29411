import { Acknowledgements } from './acknowledgements.ts';
import { SILENCE_MS_MAX } from './messages.ts';
import { SimClock } from './sim/sim-clock.fixture.ts';

/** A primary whose Raft index 1 is WAL 101. */
function primary() {
  const clock = new SimClock();
  const followers = ['b', 'c'].map((id) => ({ id, isStreaming: true }));
  const records = () => ({ site: { mode: 'primary', followers }, set: { history: [{ offset: 100 }] } });
  const acknowledgements = new Acknowledgements({ clock, store: { records } } as never);
  const acknowledge = (id: string, wal: number, isFinal = false) =>
    acknowledgements.acknowledge(acknowledgements.heard(id, { nowMs: 0 } as never), wal, isFinal);
  return { clock, acknowledgements, acknowledge };
}

it('a write is confirmed once one secondary has committed it', async () => {
  const { clock, acknowledgements, acknowledge } = primary();
  expect(acknowledgements.covers(5)).toBe(false);
  acknowledge('b', 104);
  expect(await clock.finish(acknowledgements.confirm(5, 1000))).toBe(false);
  const confirmed = acknowledgements.confirm(5, 1000);
  acknowledge('c', 105);
  expect(await clock.finish(confirmed)).toBe(true);
  expect(await clock.finish(acknowledgements.lacking(['b', 'c', 'd'], 105, 1000))).toEqual(['b', 'd']);
});

it('a new leader waits for its secondaries, and later only for connected ones', async () => {
  const { clock, acknowledgements, acknowledge } = primary();
  expect(acknowledgements.mayCome).toBe(true);
  acknowledge('b', 104);
  await clock.advance(SILENCE_MS_MAX);
  expect(acknowledgements.mayCome).toBe(false);
  acknowledge('b', 104);
  expect(acknowledgements.mayCome).toBe(true);
});

it('a handover waits for the last write to reach every connected secondary', async () => {
  const { clock, acknowledgements, acknowledge } = primary();
  for (const id of ['b', 'c']) acknowledge(id, 104);
  expect(await clock.finish(acknowledgements.handedOver(1000))).toEqual([]);
  acknowledge('b', 105, true);
  clock.after(500, () => acknowledge('c', 105, true));
  expect(await clock.finish(acknowledgements.handedOver(1000))).toEqual(['b', 'c']);
});
