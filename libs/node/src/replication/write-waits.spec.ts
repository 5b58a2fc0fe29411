import { silentLog, systemClock } from '@coffer/kernel';
import { WriteWaits } from './write-waits.ts';

/** A primary whose secondary counts as connected, and has all up to `state.confirmed`. */
function primary(strict: boolean) {
  const state = { applied: 1, confirmed: 1, waits: 0 };
  const covers = (index: number) => index <= state.confirmed;
  const confirm = (index: number) => {
    state.waits++;
    return Promise.resolve(covers(index));
  };
  const raft = { appliedIndex: () => state.applied };
  const deps = { raft, clock: systemClock, log: silentLog, meter: { count: () => undefined } };
  const records = {
    site: { mode: 'primary', followers: [{ isStreaming: true }] },
    set: { config: { wait: 'keys', strict, waitTimeoutMs: 2000 } },
  };
  const site = { shipper: { acknowledgements: { mayCome: true, covers, confirm } } };
  const waits = new WriteWaits(
    deps as never,
    () => records as never,
    () => site as never,
  );
  const withdraw = () => {
    state.applied++;
    return waits.confirmRequest('withdrawal', 'mount');
  };
  return { state, waits, withdraw };
}

describe('a secondary that is connected and does not confirm', () => {
  it('delays one withdrawal, and the next only after it has caught up', async () => {
    const { state, withdraw } = primary(false);
    for (let count = 0; count < 3; count++) expect(await withdraw()).toMatch(/no DR secondary has confirmed/);
    expect(state.waits).toBe(1);
    state.confirmed = Infinity;
    expect([await withdraw(), state.waits]).toEqual([undefined, 2]);
  });

  it('fails every withdrawal in strict mode', async () => {
    const { withdraw } = primary(true);
    for (let count = 0; count < 2; count++) await expect(withdraw()).rejects.toMatchObject({ status: 503 });
  });

  it('postpones a rotation, although it had every earlier write', async () => {
    const { state, waits } = primary(false);
    const write = () => Promise.resolve(void state.applied++);
    expect(await waits.mayRotate(write)).toBe(false);
    state.confirmed = Infinity;
    expect(await waits.mayRotate(write)).toBe(true);
  });
});
