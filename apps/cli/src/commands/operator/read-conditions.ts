import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { shellWord } from '@coffer/kernel';
import { NEVER_HELD } from '../../held-requests.ts';

type Listed = Data<'GET sys/conditions'>;
export type Condition = Listed['conditions'][number];

export interface Conditions {
  readonly conditions: readonly Condition[];
  readonly nodes: Listed['nodes'];
  /** Why the list has only what `sys/health` of one node tells. */
  readonly error?: string;
}

const STATES = ['standby', 'sealed', 'uninit', 'drsecondary', 'performancestandby', 'removed', 'haunhealthy'];
const HEALTH_QUERY = { conditions: 'true', ...Object.fromEntries(STATES.map((state) => [`${state}code`, '200'])) };
const OTHER_NODE_MS_MAX = 1000;

/** One line for an error of the server or the network. @throws any other error */
export function reasonOf(error: unknown): string {
  if (error instanceof ConnectionError) return error.message;
  if (!(error instanceof ApiError)) throw error;
  const text = error.errors.join('; ').replace(/\d+ errors? occurred:\s*\*/, '');
  return `${text.replace(/\s+/g, ' ').trim()} (${String(error.status)})`;
}

/** @returns undefined for a server that has no conditions @throws ApiError, ConnectionError */
export async function publicConditions(settings: ClientSettings): Promise<readonly Condition[] | undefined> {
  const client = new ApiClient({ ...settings, token: undefined, mfa: [], namespace: undefined });
  const health = await client.send({ method: 'GET', path: 'sys/health', query: HEALTH_QUERY, reportsWarnings: true });
  return health?.conditions as readonly Condition[] | undefined;
}

/** A token that needs approval is denied, since a held request has no report. @throws ApiError, ConnectionError */
export async function readReport(settings: ClientSettings, path: string): Promise<unknown> {
  const client = new ApiClient({ ...settings, retriesMax: 0 });
  const response = await client.send({ method: 'GET', path, headers: NEVER_HELD });
  if (!response?.data) throw new ConnectionError('the response has no data');
  return response.data;
}

export const listConditions = (settings: ClientSettings): Promise<Listed> =>
  readReport(settings, 'sys/conditions') as Promise<Listed>;

/** As much as the token and the server's state allow. @throws ApiError, ConnectionError if `sys/health` fails */
export async function readConditions(settings: ClientSettings): Promise<Conditions> {
  const conditions = await publicConditions(settings);
  if (!conditions) return { conditions: [], nodes: [], error: 'this server does not report conditions' };
  try {
    const listed = await listConditions(settings);
    // A tenant's list has no nodes. It also lacks holds of the whole cluster, which everyone may know of.
    return listed.nodes.length > 0 ? listed : { ...listed, conditions: [...conditions, ...listed.conditions] };
  } catch (error) {
    return { conditions, nodes: [], error: `reading sys/conditions failed: ${reasonOf(error)}` };
  }
}

/** Adds what unreachable nodes tell on their API port: a sealed node has no cluster port. No credential is sent. */
export async function withUnreachableNodes(listed: Conditions, settings: ClientSettings): Promise<Conditions> {
  const ask = async (condition: Condition): Promise<readonly Condition[]> => {
    const { code, node, message } = condition;
    const address = listed.nodes.find(({ id }) => id === node)?.api_address;
    if (code !== 'node-unreachable' || !address) return [condition];
    try {
      const all = await publicConditions({
        ...settings,
        address,
        headers: [],
        retriesMax: 0,
        timeoutMs: OTHER_NODE_MS_MAX,
      });
      const at = (command: string): string =>
        command.startsWith('coffer ') ? `${command} ${shellWord(`-address=${address}`)}` : command;
      const own = all?.filter(({ scope }) => scope === 'node') ?? [];
      const explained = own.map((one) => ({ ...one, node, command: at(one.command) }));
      return own.some((one) => one.code === 'node-sealed') ? explained : [...explained, condition];
    } catch (error) {
      return [{ ...condition, message: `${message} Its API does not either: ${reasonOf(error)}` }];
    }
  };
  const conditions = (await Promise.all(listed.conditions.map(ask))).flat();
  // The server listed these nodes as unknown, after the warnings that they cause.
  const rankOf = ({ status, severity }: Condition): number => (status === 'active' && severity === 'critical' ? 0 : 1);
  return { ...listed, conditions: conditions.sort((a, b) => rankOf(a) - rankOf(b)) };
}
