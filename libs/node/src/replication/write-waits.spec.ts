import { silentLog, systemClock } from '@coffer/kernel';
import { WriteWaits } from './write-waits.ts';

/** A primary whose secondary counts as connected, and has all up to `state.confirmed`. */
function primary(strict: boolean, wait = 'keys', mayCome = true) {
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
    set: { config: { wait, strict, waitTimeoutMs: 2000 } },
  };
  const site = { shipper: { acknowledgements: { mayCome, covers, confirm } } };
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
    expect(await waits.probeSecondary(write)).toBe(false);
    state.confirmed = Infinity;
    expect(await waits.probeSecondary(write)).toBe(true);
  });
});

const EFFECTS = [undefined, 'site', 'ordinary', 'withdrawal', 'revocation', 'irreversible'] as const;

it.each([
  ['none', []],
  ['keys', ['withdrawal', 'revocation', 'irreversible']],
  ['all', ['ordinary', 'withdrawal', 'revocation', 'irreversible']],
])('wait=%s decides which writes wait', async (wait, expected) => {
  const { state, waits } = primary(false, wait);
  state.applied++;
  const warned = [];
  for (const effect of EFFECTS) if (await waits.confirmRequest(effect, 'mount')) warned.push(effect);
  expect(warned).toEqual(expected);
});

it('strict mode without a secondary rejects writes that would wait, but no withdrawal', () => {
  const rejectedBy = ({ waits }: ReturnType<typeof primary>) =>
    EFFECTS.filter((effect) => {
      try {
        waits.admitRequest(effect);
        return false;
      } catch {
        return true;
      }
    });
  expect(rejectedBy(primary(true, 'keys', false))).toEqual(['irreversible']);
  expect(rejectedBy(primary(true, 'all', false))).toEqual(['ordinary', 'irreversible']);
  expect(rejectedBy(primary(true, 'all', true))).toEqual([]);
  expect(rejectedBy(primary(false, 'all', false))).toEqual([]);
});

it('strict mode fails an external effect whose intent is unconfirmed', async () => {
  const { state, waits } = primary(true);
  await waits.confirm();
  state.applied++;
  await expect(waits.confirm()).rejects.toMatchObject({ status: 503 });
});
