/* The part of `operator upgrade check` that compares each Raft voter's free space with its disk reserve. */
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Responses } from '@coffer/api-types';
import type { Printer } from '../../output/printer.ts';
import { titledTable } from '../../output/table.ts';

const MIB = 1 << 20;
/** Of the default reserve, which is a third of a smaller volume. */
const RESERVE_BYTES_MAX = 512 * MIB;
const RESERVE_GAUGE = /raft_storage.disk.reserve_bytes$/;

/** A client of the root namespace: for one node, or for the address that the command was given. */
export type ConnectToNode = (address?: string) => Pick<ApiClient, 'send'>;

interface NodeSpace {
  readonly node_id: string;
  readonly status: 'ok' | 'below' | 'unknown';
  readonly free_bytes?: number;
  readonly reserve_bytes?: number;
}

/** Both lists are empty for storage other than Raft. */
export interface DiskReserveReport {
  readonly nodes: readonly NodeSpace[];
  readonly errors: readonly string[];
}

/** Whether the node would make the cluster reject writes. */
export const lacksSpace = ({ status }: NodeSpace): boolean => status === 'below';

const read = async <R extends keyof Responses>(client: ReturnType<ConnectToNode>, request: R): Promise<Responses[R]> =>
  (await client.send({ method: 'GET', path: request.slice('GET '.length) })) as Responses[R];

/** Asks each node, since none reports the space of the others. Failed requests are listed in `errors`. */
export async function checkDiskReserve(connect: ConnectToNode): Promise<DiskReserveReport> {
  const errors: string[] = [];
  const failed = (error: unknown): undefined => {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    errors.push(error.message.replace(/\s+/g, ' '));
  };
  const { voters = [], addresses = [] } = (await membersOf(connect()).catch(failed)) ?? {};
  const found = await Promise.all(addresses.map((address) => spaceOf(connect, address).catch(failed)));
  const nodes = voters.map(
    (id): NodeSpace => found.find((node) => node?.node_id === id) ?? { node_id: id, status: 'unknown' },
  );
  return { nodes, errors };
}

async function membersOf(
  client: ReturnType<ConnectToNode>,
): Promise<{ voters: string[]; addresses: (string | undefined)[] } | undefined> {
  const { storage_type: type } = await read(client, 'GET sys/seal-status');
  if (type !== 'raft' && type !== 'file') return undefined;
  const { servers } = (await read(client, 'GET sys/storage/raft/configuration')).data.config;
  const voters = servers.filter(({ voter }) => voter).map(({ node_id: id }) => id);
  // A sole node's own address may not be reachable from here.
  if (servers.length === 1) return { voters, addresses: [undefined] };
  const { nodes } = (await read(client, 'GET sys/ha-status')).data;
  return { voters, addresses: nodes.map((node) => node.api_address).filter(Boolean) };
}

async function spaceOf(connect: ConnectToNode, address: string | undefined): Promise<NodeSpace> {
  const client = connect(address);
  const { data } = await read(client, 'GET sys/storage/raft/status');
  const { Gauges = [] } = await read(client, 'GET sys/metrics');
  const reserve = Gauges.find(({ Name }) => RESERVE_GAUGE.test(Name))?.Value;
  const { node_id, disk_free_bytes: free } = data;
  // Metrics may be filtered. No default reserve is above the maximum.
  if (reserve === undefined) return { node_id, status: free < RESERVE_BYTES_MAX ? 'unknown' : 'ok', free_bytes: free };
  return { node_id, status: free < reserve ? 'below' : 'ok', free_bytes: free, reserve_bytes: reserve };
}

const inMib = (bytes: number | undefined): string => (bytes === undefined ? '-' : `${(bytes / MIB).toFixed(0)} MiB`);

/** Prints nothing for storage other than Raft. */
export function printDiskReserve({ nodes, errors }: DiskReserveReport, print: Printer): void {
  if (nodes.length + errors.length === 0) return;
  print.line('\nDisk reserve: requests that add data fail with 507 while a voter has less than min_free_space free.');
  print.line(`The default is ${inMib(RESERVE_BYTES_MAX)}, or a third of a smaller volume.\n`);
  const rows = nodes.map((node) => [node.node_id, inMib(node.free_bytes), inMib(node.reserve_bytes), node.status]);
  if (rows.length > 0) print.line(titledTable(['Node', 'Free', 'Reserve', 'Status'], rows));
  for (const { node_id: id } of nodes.filter(lacksSpace))
    print.line(`\nNode ${id} is below its reserve: free some space, or lower min_free_space.`);
  for (const error of errors) print.line(`\nNot checked: ${error}`);
}
