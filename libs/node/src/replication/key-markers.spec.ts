import { silentLog, systemRandom } from '@coffer/kernel';
import type { ReplicationConfig } from '@coffer/replication';
import type { WriteOp } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { WriteWaits } from './write-waits.ts';

const put = (key: string): WriteOp => ({ kind: 'put', key, value: Uint8Array.of(1) });

/** The leader and a standby of a primary that has just written a key of the mount `transit`. */
async function withNewKey(config: Partial<ReplicationConfig> = { strict: true }) {
  const clock = new ManualClock();
  const stored = new Map<string, Uint8Array>();
  const state = { applied: 0, confirmed: 0 };
  const covers = (index: number) => index <= state.confirmed;
  const acknowledgements = { mayCome: true, covers, confirm: (index: number) => Promise.resolve(covers(index)) };
  const nodes: WriteWaits[] = [];
  const raft = {
    appliedIndex: () => state.applied,
    get: (key: string) => stored.get(key),
    keys: () => [...stored.keys()],
    write({ ops }: { readonly ops: readonly WriteOp[] }) {
      for (const op of ops)
        if (op.kind === 'put') stored.set(op.key, op.value);
        else stored.delete(op.key);
      const batch = { index: ++state.applied, keys: ops.map(({ key }) => key) };
      for (const { markers } of nodes) markers.applied(batch);
    },
  };
  const services = () => ({ mounts: { live: () => ({ type: { records: { 'key/': { isKeyMaterial: true } } } }) } });
  const deps = { raft, clock, services, random: systemRandom, log: silentLog, meter: { count: () => undefined } };
  const site = { mode: 'primary', followers: [{ isStreaming: true }] };
  const records = () => ({ site, set: { config: { wait: 'keys', waitTimeoutMs: 2000, ...config } } }) as never;
  const start = async (leader?: object) => {
    const node = new WriteWaits(deps as never, records, () => leader as never);
    nodes.push(node);
    await node.markers.load();
    return node;
  };
  const leader = await start({ shipper: { acknowledgements }, context: { store: { epoch: 1 } } });
  const standby = await start();
  const writeKey = () => raft.write({ ops: leader.markerOps([put('logical/transit/key/k')]) });
  writeKey();
  leader.release();
  await clock.advance(0);
  /** @returns the warning or the error of a read */
  const read = async (node: WriteWaits, mount = 'transit') => {
    const result = node.confirmRequest(undefined, mount)?.catch((error: unknown) => error);
    await clock.leap(5000);
    return result;
  };
  return { state, site, stored, leader, standby, start, read, writeKey };
}

describe('a new key', () => {
  it('is used on no node until a secondary has it', async () => {
    const { state, stored, leader, standby, start, read } = await withNewKey();
    const nodes = [leader, standby, await start()];
    for (const node of nodes) expect(await read(node)).toMatchObject({ status: 503 });
    state.confirmed = state.applied;
    for (const node of nodes) expect(await read(node)).toBeUndefined();
    expect(stored.size).toBe(0);
  });

  it('is not confirmed by an earlier key of its mount', async () => {
    const { state, leader, read, writeKey } = await withNewKey();
    state.confirmed = state.applied;
    writeKey();
    expect(await read(leader)).toMatchObject({ status: 503 });
  });

  it('delays no other mount, and other records delay none', async () => {
    const { leader, read } = await withNewKey();
    expect(await read(leader, 'other')).toBeUndefined();
    expect(leader.markerOps([put('logical/transit/config'), put('sys/key/k')])).toEqual([]);
  });

  it('causes warnings until the timeout if replication is not strict', async () => {
    const { leader, read } = await withNewKey({ strict: false });
    expect(await read(leader)).toMatch(/no DR secondary has confirmed/);
    expect(await read(leader)).toBeUndefined();
  });

  it.each([
    ['fenced', 1],
    ['demoted', 0],
  ])('on a %s site leaves %i markers', async (formerPrimary, count) => {
    const { state, site, stored, standby, read } = await withNewKey();
    Object.assign(site, { mode: 'secondary', formerPrimary });
    state.confirmed = state.applied;
    await read(standby);
    expect(stored.size).toBe(count);
  });
});
