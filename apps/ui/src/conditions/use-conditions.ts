import { useQuery } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { ask, askData } from '../api/ask.ts';
import { useMayTry } from '../api/capabilities.ts';

export const CONDITIONS = 'sys/conditions';

export type Condition = Data<'GET sys/conditions'>['conditions'][number];

interface Conditions {
  /** If the list is denied or has an error, only what `sys/health` tells everyone about this node. */
  readonly conditions: readonly Condition[];
  readonly error: unknown;
  readonly isDenied: boolean;
  readonly isPending: boolean;
}

const REFRESH_MS = 5000;
const STATES = ['standby', 'sealed', 'uninit', 'drsecondary', 'removed', 'haunhealthy'];
const HEALTH_QUERY = { conditions: true, ...Object.fromEntries(STATES.map((state) => [`${state}code`, '200'])) };

async function readConditions(mayList: boolean, signal: AbortSignal): Promise<Partial<Conditions>> {
  const failure = (error: unknown): Partial<Conditions> => ({ error });
  const listed = mayList ? await askData('GET sys/conditions', {}, { signal }).catch(failure) : {};
  // A tenant's list has no nodes. It also lacks holds of the whole cluster, which everyone may know of.
  if ('nodes' in listed && listed.nodes.length > 0) return listed;
  const health = await ask('GET sys/health', HEALTH_QUERY, { signal, namespace: '' }).catch(failure);
  return { ...health, ...listed, conditions: [...(health.conditions ?? []), ...(listed.conditions ?? [])] };
}

/** What is wrong with the cluster, or with the page's namespace and its descendants. */
export function useConditions(): Conditions {
  const mayList = useMayTry(CONDITIONS, 'read');
  const { data, isPending } = useQuery({
    queryKey: ['conditions', mayList],
    queryFn: ({ signal }) => readConditions(mayList === true, signal),
    enabled: mayList !== undefined,
    refetchInterval: REFRESH_MS,
  });
  return { conditions: data?.conditions ?? [], error: data?.error, isDenied: mayList === false, isPending };
}
