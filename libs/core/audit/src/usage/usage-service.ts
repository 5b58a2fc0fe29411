import { EXPENSIVE_WAITING, USAGE_FIELDS } from '@coffer/core-api';
import type { AuditUsage, KnownParts, UsageGroup, UsagePeriod, UsageScan, UsageSelector } from '@coffer/core-api';
import { coreContext, reauthorize } from '@coffer/core-authorizer';
import { Semaphore, isoTime, mapInSlices } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest, overloaded } from '@coffer/sdk';
import type { Request, RequestContext } from '@coffer/sdk';
import { routingGaps } from '../device-routing.ts';
import { LogTrail } from '../incident/log-trail.ts';
import { SEARCH_PATH } from '../search/entry-filter.ts';
import { NodeStreams } from '../search/node-streams.ts';
import type { NodeStreamsDeps } from '../search/node-streams.ts';
import { findDevice, searchableDevice } from '../search/searchable-device.ts';
import { UsageGroups } from './usage-groups.ts';

export type UsageServiceDeps = NodeStreamsDeps & Pick<KnownParts, 'authorizer' | 'identity' | 'namespaces'>;

/** Of the time that `max_request_duration` leaves. The rest is for the evaluation. */
const SEARCH_SHARE = 0.6;
const BACKGROUND_MS_MAX = 40_000;
const BUSY = 'another usage report is in progress; try again';

/** See `AuditUsage`. */
export class UsageService implements AuditUsage {
  readonly #deps: UsageServiceDeps;
  readonly #streams: NodeStreams;
  readonly #semaphore: Semaphore;

  constructor(deps: UsageServiceDeps) {
    this.#deps = deps;
    this.#streams = new NodeStreams(deps, 'audit-usage');
    this.#semaphore = new Semaphore({ ...EXPENSIVE_WAITING, clock: deps.clock, error: overloaded(BUSY) });
  }

  start(): void {
    this.#streams.start();
  }

  async report<T>(
    context: RequestContext,
    period: UsagePeriod,
    selector: UsageSelector,
    evaluate: (scan: UsageScan) => Promise<T>,
  ): Promise<T> {
    const { request, nowMs } = context;
    if ((period.start_time ?? 0) > Math.min(period.end_time ?? nowMs, nowMs))
      throw badRequest('start_time must not be after end_time, or in the future');
    await this.#authorizeSearch(context);
    const [tenant = ''] = request.namespace.path.split('/');
    const work = async (): Promise<T> => evaluate(await this.#scan(request, period, selector));
    const result = await this.#semaphore.run(request, work, { key: tenant, group: tenant });
    // That took time: the caller may have lost its rights.
    await reauthorize(context);
    await this.#authorizeSearch(context);
    return result;
  }

  async knownUsage(selector: UsageSelector, sinceMs: number, signal: AbortSignal): Promise<readonly UsageGroup[]> {
    const { audit, clock } = this.#deps;
    const device = await findDevice(audit, undefined);
    if (!device) return [];
    const scope = { namespace: ROOT_NAMESPACE, signal, deadlineMs: clock.monotonicMs() + BACKGROUND_MS_MAX };
    const period = { start_time: sinceMs, end_time: undefined, device: device.path };
    const { groups } = await this.#scan(scope, period, selector);
    return groups;
  }

  /** As a search of the whole period: the right to search for some paths or clients is not enough. */
  async #authorizeSearch(context: RequestContext): Promise<void> {
    const { namespace, wrapTtlSeconds, data: sent } = context.request;
    const data = Object.fromEntries(Object.entries(sent).filter(([name]) => Object.hasOwn(USAGE_FIELDS, name)));
    const search = { namespace, path: SEARCH_PATH, operation: 'update', data, wrapTtlSeconds } as const;
    await this.#deps.authorizer.authorize(coreContext(context), search);
  }

  async #afterMerges(group: UsageGroup): Promise<UsageGroup> {
    const { client } = group;
    const entity = client && (await this.#deps.identity.entity(client.entityId));
    return entity ? { ...group, client: { ...client, entityId: entity.id } } : group;
  }

  async #scan(
    { namespace, signal, deadlineMs }: Pick<Request, 'namespace' | 'signal' | 'deadlineMs'>,
    period: UsagePeriod,
    selector: UsageSelector,
  ): Promise<UsageScan> {
    const { audit, clock } = this.#deps;
    const { start_time: sinceMs, end_time: untilMs } = period;
    const device = await searchableDevice(audit, period.device === '' ? undefined : period.device);
    const trail = new LogTrail(
      { ...this.#deps, streams: this.#streams },
      { device, namespace, sinceMs, untilMs, signal },
    );
    const found = new UsageGroups();
    const endMs = Math.min(clock.nowMs(), untilMs ?? Infinity);
    const searchMs = Math.min((deadlineMs - clock.monotonicMs()) * SEARCH_SHARE, period.searchMsMax ?? Infinity);
    const stopMs = clock.monotonicMs() + searchMs;
    const wanted = { ...selector, mayLackData: Boolean(device.options.exclude) };
    const isDone = await trail.tally(wanted, stopMs, (nodeId, row) => found.add(nodeId, row));
    const all = found.sorted();
    const inScope = new Set<string>();
    for (const id of new Set(all.map((group) => group.namespace.id))) if (await trail.isInScope(id)) inScope.add(id);
    const visible = all.filter((group) => inScope.has(group.namespace.id));
    const groups = await mapInSlices(visible, (group) => this.#afterMerges(group));
    const starts = [...trail.coverage.values()].flatMap(({ fromMs }) => fromMs ?? []);
    const startMs = starts.length === 0 ? Infinity : Math.max(...starts);
    const gaps = [
      ...trail.gaps(undefined),
      ...routingGaps(device),
      startMs > endMs && 'no audit log covers the period',
      !isDone && 'older requests are missing: set start_time and end_time, and report period by period',
      Boolean(device.options.exclude) && 'the audit device excludes fields: requests may have been overlooked',
      found.omitted > 0 && `too many distinct requests: ${String(found.omitted)} are left out. Choose a shorter period`,
      groups.some(({ path }) => path.includes('#hmac-sha256:')) && 'some paths were too long to be logged in full',
    ].filter((gap) => gap !== false);
    const times = { start_time: isoTime(Math.min(startMs, endMs)), end_time: isoTime(endMs) };
    return { groups, coverage: { device: device.path, ...times, complete: gaps.length === 0, gaps } };
  }
}
