import { hash } from 'node:crypto';
import type { UsageClient, UsageGroup, UsageSelector } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { eventsOf } from '../search/entry-events.ts';
import { shownOf } from '../search/log-entry.ts';
import type { LogEntry } from '../search/log-entry.ts';
import { callerName } from '../search/logged-name.ts';
import { tracedOf } from '../search/traced-request.ts';

type GroupKey = Omit<UsageGroup, 'count' | 'lastMs'>;
type Selector<Type> = Extract<UsageSelector, { type: Type }>;

/** The requests of one group in one file. */
export interface TallyRow {
  readonly fileId: string;
  /** The rest of the `UsageGroup`, as JSON. */
  readonly key: string;
  count: number;
  lastMs: number;
}

interface PolicyResults {
  readonly allowed?: boolean;
  readonly granting_policies?: readonly { readonly name: string; readonly namespace_id: string }[];
}

const WITH_DATA = ['read', 'create', 'update', 'patch'] as const;
const OPERATIONS = [...WITH_DATA, 'delete', 'list', 'scan', 'head'] as const;
const HASHED_NAME = /^(?:hmac-|#json)/;

const clientOf = (entry: LogEntry): UsageClient => ({
  clientName: callerName(entry),
  displayName: entry.auth?.display_name ?? '',
  entityId: entry.auth?.entity_id ?? '',
  actorId: entry.auth?.actor_entity_id,
  address: entry.request?.remote_address ?? '',
});

function policyKey(entry: LogEntry, { name, namespaceId }: Selector<'policy'>): GroupKey | undefined {
  const { auth = {}, request = {} } = entry;
  // The parts of a copy have no decision of their own.
  const { allowed = entry.error === undefined, granting_policies: granting = [] } = (auth.policy_results ??
    {}) as PolicyResults;
  const own = granting.filter((policy) => policy.namespace_id === namespaceId).map((policy) => policy.name);
  const isOfOtherNamespace = granting.length > 0 && own.length === 0;
  // For a group member from an ancestor namespace, `policies` names those of that namespace.
  const isVisitor = namespaceId !== ROOT_NAMESPACE.id && auth.entity_id?.endsWith(`.${namespaceId}`) === false;
  const held = isVisitor ? [] : ((auth.policies ?? []) as readonly string[]);
  const policies = [...new Set([...held, ...own])].sort();
  const operation = OPERATIONS.find((known) => known === request.operation);
  // The entry of a login has the policies of the token that it issued.
  const isLogin = eventsOf(entry).includes('login');
  if (!operation || !allowed || isLogin || isOfOtherNamespace || !policies.includes(name)) return undefined;
  const names = Object.keys(request.data ?? {}).sort();
  // A report must not reveal more of an entry than a search does.
  const isHidden = names.some((one) => HASHED_NAME.test(one)) || (names.length > 0 && shownOf(entry) !== entry);
  return {
    namespace: { id: request.namespace?.id ?? '', path: request.namespace?.path ?? '' },
    path: request.path ?? '',
    operation,
    client: { ...clientOf(entry), policies },
    parameters: isHidden || auth.policy_results === undefined ? undefined : names,
    wrapTtlSeconds: typeof request.wrap_ttl === 'number' ? request.wrap_ttl : undefined,
    wasGranted: own.includes(name),
  };
}

function secretKey(entry: LogEntry, { mountAccessors, paths, mayLackData }: Selector<'secrets'>): GroupKey | undefined {
  const operation = WITH_DATA.find((known) => known === entry.request?.operation);
  const mountAccessor = mountAccessors.find((known) => known === entry.request?.mount_accessor);
  if (!operation || mountAccessor === undefined || entry.error !== undefined) return undefined;
  const { namespace, mountPoint = '', hasData, version, caller, ...request } = tracedOf(entry);
  const path = request.path.slice(mountPoint.length);
  const foundNothing = operation === 'read' && !hasData && !request.isIndirect && !mayLackData;
  if (request.isHeld || foundNothing || paths?.includes(path) === false) return undefined;
  const key = { namespace, mountAccessor, path, operation };
  if (!paths) return key;
  if (operation !== 'read') return { ...key, version };
  const token = caller.entityId === undefined && { tokenDigest: hash('sha256', caller.keys.join()).slice(0, 16) };
  return { ...key, version, client: { ...clientOf(entry), ...token } };
}

/** Groups requests on the node that has their log, so that only sums cross the network. */
export class UsageTally {
  readonly #selector: UsageSelector;
  readonly #rows = new Map<string, TallyRow>();

  constructor(selector: UsageSelector) {
    this.#selector = selector;
  }

  /** @returns by how many characters the tally grew */
  add(entry: LogEntry, timeMs: number, fileId: string): number {
    if (entry.type !== 'response' || entry.origin_namespace_id !== undefined) return 0;
    const selector = this.#selector;
    const group = selector.type === 'policy' ? policyKey(entry, selector) : secretKey(entry, selector);
    if (!group) return 0;
    const key = JSON.stringify(group);
    const row = this.#rows.get(fileId + key) ?? { fileId, key, count: 0, lastMs: 0 };
    this.#rows.set(fileId + key, row);
    row.lastMs = Math.max(row.lastMs, timeMs);
    return ++row.count === 1 ? key.length : 0;
  }

  /** The rows added since the last call. */
  take(): readonly TallyRow[] {
    const rows = [...this.#rows.values()];
    this.#rows.clear();
    return rows;
  }
}
