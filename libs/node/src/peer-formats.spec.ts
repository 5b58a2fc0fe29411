import { ForwardError } from '@coffer/cluster';
import { encodeJson } from '@coffer/core-records';
import { silentLog } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { PeerFormats } from './peer-formats.ts';

type Member = (call: string) => Promise<Uint8Array>;

const down: Member = () => Promise.reject(new Error('connection refused'));
const ancient: Member = () => Promise.reject(new ForwardError('unserved', 'unknown call'));
const reporting =
  (report: object): Member =>
  () =>
    Promise.resolve(encodeJson(report));

function standbyAmong(members: Record<string, Member>) {
  const others = () => Object.keys(members).filter((nodeId) => nodeId !== 'leader');
  const peers = new PeerFormats({
    ha: { state: () => ({ role: 'standby', leader: { nodeId: 'leader' } }) },
    cluster: { standbys: () => others().map((nodeId) => ({ peer: { nodeId } })) },
    forward: { serve: () => undefined, call: ({ nodeId }: NodeAddress, call: string) => members[nodeId]?.(call) },
    clock: new ManualClock(),
    log: silentLog,
  } as never);
  return { peers, formats: () => peers.refresh().then(() => Object.fromEntries(peers.members())) };
}

describe('a standby', () => {
  it('tells the releases of its peers apart', async () => {
    const { formats } = standbyAmong({ leader: ancient, b: reporting({ format: 7 }), c: down });
    expect(await formats()).toStrictEqual({ leader: 1, b: 7, c: undefined });
  });

  it('forgets the report of a member that is down, and could be rolled back', async () => {
    const members = { leader: reporting({ format: 8 }), b: reporting({ format: 8, holdsFormat: true }) };
    const { peers, formats } = standbyAmong(members);
    expect([(await formats()).b, peers.holders()]).toEqual([8, ['b']]);
    members.b = down;
    expect([(await formats()).b, peers.holders()]).toEqual([undefined, []]);
  });
});
