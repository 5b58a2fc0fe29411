import { ConnectionError } from '@coffer/api-client';
import type { Printer } from '../../output/printer.ts';
import { checkDiskReserve, printDiskReserve } from './disk-reserve-check.ts';
import type { ConnectToNode } from './disk-reserve-check.ts';

/** Free space and reserve in MiB. A node may not report its reserve. */
const SPACE: Record<string, readonly number[]> = {
  roomy: [60, 50],
  short: [48, 50],
  off: [1, 0],
  silent: [48],
  large: [512],
  learner: [1, 50],
  down: [],
};
const IDS = Object.keys(SPACE);

const connect: ConnectToNode = (id = 'roomy') => {
  const [free, ...reserve] = (SPACE[id] ?? []).map((mib) => mib << 20);
  const servers = IDS.map((each) => ({ node_id: each, voter: each !== 'learner' }));
  const responses: Record<string, Record<string, unknown>> = {
    'sys/seal-status': { storage_type: 'raft' },
    'sys/storage/raft/configuration': { data: { config: { servers } } },
    'sys/ha-status': { data: { nodes: IDS.map((each) => ({ api_address: each })) } },
    'sys/storage/raft/status': { data: { node_id: id, disk_free_bytes: free } },
    'sys/metrics': { Gauges: reserve.map((Value) => ({ Name: 'vault.raft_storage.disk.reserve_bytes', Value })) },
  };
  return {
    send: ({ path }) => (free ? Promise.resolve(responses[path]) : Promise.reject(new ConnectionError('refused'))),
  };
};

it('names the voters that fall below the disk reserve, and those that could not be asked', async () => {
  const report = await checkDiskReserve(connect);
  expect(Object.fromEntries(report.nodes.map((node) => [node.node_id, node.status]))).toEqual({
    roomy: 'ok',
    short: 'below',
    off: 'ok',
    silent: 'unknown',
    large: 'ok',
    down: 'unknown',
  });
  let out = '';
  printDiskReserve(report, { line: (text: string) => void (out += text) } as unknown as Printer);
  expect(out).toMatch(/512 MiB.*Node short is below.*Not checked: refused/s);
});
