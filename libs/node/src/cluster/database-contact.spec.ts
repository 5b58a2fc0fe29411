import { silentLog } from '@coffer/kernel';
import { ForwardError } from '@coffer/cluster';
import type { ForwardChannel } from '@coffer/cluster';
import { CONTACT_TICK_MS, DatabaseContact } from './database-contact.ts';

type Name = 'leader' | 'standby';

/** A leader that renews its lock every 600 ms, and a standby that reads it every 200 ms. */
async function pair() {
  const faults = { apart: false, killed: false, withoutDatabase: new Set<Name>() };
  const responses = { leader: 0, standby: 0 };
  let [ticks, renewals, renewalsSeen] = [0, 0, 0];
  let serve: Parameters<ForwardChannel['serve']>[1];
  const probe: ForwardChannel['probe'] = (_to, _kind, payload) =>
    faults.apart || faults.killed
      ? Promise.reject(new ForwardError('unreachable', ''))
      : serve(payload, 'standby', new AbortController().signal);
  const leader = new DatabaseContact(
    { leader: () => undefined, responses: () => responses.leader, renewals: () => 0 },
    { serve: (_, handler) => void (serve = handler), probe },
    silentLog,
  );
  const address = { nodeId: 'leader', apiAddress: '', clusterAddress: '' };
  const standby = new DatabaseContact(
    { leader: () => address, responses: () => responses.standby, renewals: () => renewalsSeen },
    { serve: () => undefined, probe },
    silentLog,
  );
  /** @returns what was lacking at any time meanwhile */
  const run = async (ms: number): Promise<string[]> => {
    const ever = new Set<string>();
    for (let left = ms; left > 0; left -= CONTACT_TICK_MS) {
      ticks++;
      if (ticks % 6 === 0 && !faults.killed && !faults.withoutDatabase.has('leader')) renewals = ++responses.leader;
      if (ticks % 2 === 0 && !faults.withoutDatabase.has('standby')) [renewalsSeen] = [renewals, responses.standby++];
      if (!faults.killed) leader.tick();
      standby.tick();
      await new Promise((next) => setImmediate(next));
      if (standby.lacksLeader) ever.add('standby lacks leader');
      if (standby.lacksDatabase) ever.add('standby lacks database');
      if (leader.lacksDatabase) ever.add('leader lacks database');
    }
    return [...ever];
  };
  await run(3000);
  return { faults, run };
}

describe.each([0, 100, 200, 300, 400, 500])('with a fault that begins %i ms after a renewal', (phaseMs) => {
  async function begun(): ReturnType<typeof pair> {
    const nodes = await pair();
    await nodes.run(phaseMs);
    return nodes;
  }

  it('a standby is cut off from a leader that goes on renewing its lock, until it responds', async () => {
    const { faults, run } = await begun();
    faults.apart = true;
    expect(await run(800)).toEqual([]);
    expect(await run(600)).toEqual(['standby lacks leader']);
    faults.apart = false;
    await run(200);
    expect(await run(2000)).toEqual([]);
  });

  it('a standby waits for the successor of a leader that has ended', async () => {
    const { faults, run } = await begun();
    faults.killed = true;
    expect(await run(5000)).toEqual([]);
  });

  it.each([
    ['standby', false],
    ['standby', true],
    ['leader', false],
    ['leader', true],
  ] as const)('the %s is cut off from a database that the other has (apart: %s)', async (name, apart) => {
    const { faults, run } = await begun();
    faults.withoutDatabase.add(name);
    faults.apart = apart;
    expect(await run(1500)).toContain(`${name} lacks database`);
  });

  it('nodes wait for a database that none of them reaches', async () => {
    const { faults, run } = await begun();
    faults.withoutDatabase.add('leader').add('standby');
    expect(await run(5000)).not.toContain('standby lacks database');
    expect(await run(1000)).toEqual([]);
    faults.withoutDatabase.delete('leader');
    expect(await run(800)).toEqual([]);
  });
});

it('a node without others waits for its database', () => {
  const channel = { serve: () => undefined, probe: () => Promise.reject(new Error('nobody is probed')) };
  const alone = new DatabaseContact(
    { leader: () => undefined, responses: () => 0, renewals: () => 0 },
    channel,
    silentLog,
  );
  for (let count = 0; count < 100; count++) alone.tick();
  expect([alone.lacksDatabase, alone.lacksLeader]).toEqual([false, false]);
});
