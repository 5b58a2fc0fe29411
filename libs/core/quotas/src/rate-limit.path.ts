import { coreContext, detailedList, detailedListFields } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field, keptSettings, returns } from '@coffer/sdk';
import type { Infer, PathDeclaration, Request } from '@coffer/sdk';
import { childCoverage } from './quota-place.ts';
import { isSet, placeFields } from './quota-places.ts';
import type { QuotaService } from './quota-service.ts';
import { GROUPINGS, countsEntities } from './rate-limit.ts';
import type { Grouping, RateLimit } from './rate-limit.ts';
import { rateLimitShape } from './responses.ts';

const isGrouping = (text: string): text is Grouping => (GROUPINGS as readonly string[]).includes(text);

/** How clients are told from each other. @throws RequestError `bad-request` */
function groupingOf(sent: string, secondaryRate: number): { groupBy: Grouping; secondaryRate?: number } {
  const groupBy = sent === '' ? 'ip' : sent;
  if (!isGrouping(groupBy)) throw badRequest(`'group_by' is invalid: it is one of ${GROUPINGS.join(', ')}`);
  if (secondaryRate === 0) return { groupBy };
  if (!groupBy.startsWith('entity_'))
    throw badRequest("secondary_rate can only be set if group_by is set to 'entity_then_ip' or 'entity_then_none'");
  if (!(secondaryRate > 0) || !Number.isFinite(secondaryRate)) throw badRequest("'secondary_rate' is invalid");
  return { groupBy, secondaryRate };
}

const describe = (quotas: QuotaService, limit: RateLimit): Infer<typeof rateLimitShape> => ({
  block_interval: limit.blockSeconds,
  group_by: limit.groupBy ?? 'ip',
  inheritable: limit.inheritable,
  interval: limit.intervalSeconds,
  name: limit.name,
  path: quotas.places.pathOf(limit),
  rate: limit.rate,
  role: limit.role,
  secondary_rate: limit.secondaryRate ?? (countsEntities(limit) ? limit.rate : 0),
  type: 'rate-limit',
});

/** The stored settings that a write omits and keeps. */
function keptFrom(before: RateLimit, request: Request, sentGrouping: string, keepsPath: boolean) {
  const endsEntityGrouping = isSet(request, 'group_by') && !sentGrouping.startsWith('entity_');
  const stored = {
    interval: before.intervalSeconds,
    group_by: before.groupBy ?? 'ip',
    secondary_rate: endsEntityGrouping ? 0 : (before.secondaryRate ?? 0),
    block_interval: before.blockSeconds,
    inheritable: before.inheritable,
  };
  const names: (keyof typeof stored)[] = ['interval', 'group_by', 'secondary_rate'];
  if (keepsPath) names.push('block_interval', 'inheritable');
  const data = Object.fromEntries(Object.entries(request.data).filter(([name]) => isSet(request, name)));
  return keptSettings({ data }, names, () => stored);
}

/** `sys/quotas/rate-limit`. */
export const rateLimitPaths: readonly PathDeclaration<QuotaService>[] = [
  defineCorePath('quotas/rate-limit', {
    fields: detailedListFields,
    help: { synopsis: 'Lists the rate limit quotas of all namespaces.' },
    list: {
      summary: 'List rate limit quotas',
      response: returns.keyInfo(rateLimitShape),
      handler: async (quotas: QuotaService, fields, context) => {
        const { transaction } = coreContext(context);
        const entries = await quotas.rateLimits.list(transaction);
        return detailedList(
          { folder: 'sys/quotas/rate-limit/', entries, describe: (limit) => describe(quotas, limit) },
          fields,
          context,
        );
      },
    },
  }),
  defineCorePath('quotas/rate-limit/:name', {
    fields: {
      name: field.name('Name of the quota.', { word: true }),
      type: field.string('Type of the quota. Always "rate-limit".'),
      ...placeFields,
      rate: field.float('Maximum number of requests per client in each interval.'),
      interval: field.duration('Interval that the rate applies to. Default: 1s.', { default: 0, protection: 'limit' }),
      block_interval: field.duration('How long to block a client that exceeds the rate.', {
        default: 0,
        protection: 'limit',
      }),
      group_by: field.string(
        "How requests are grouped: by IP address, all together, or by the token's entity if it has one.",
        {
          default: 'ip',
          allowedValues: GROUPINGS,
        },
      ),
      secondary_rate: field.float('Rate for requests without an entity, when grouping by entity.', {
        default: 0,
      }),
    },
    help: { synopsis: 'Reads, writes or deletes a rate limit quota.' },
    onFullDisk: 'reserve',
    review: async (quotas: QuotaService, { name, path }, context) => {
      const before = await quotas.rateLimits.get(coreContext(context).transaction, name);
      return { readPath: `quotas/rate-limit/${name}`, resets: quotas.places.resetsOf(context.request, path, before) };
    },
    harmless: 'reads',
    read: {
      summary: 'Read a quota',
      response: returns.data(rateLimitShape),
      handler: async (quotas: QuotaService, fields, context) => {
        const limit = await quotas.rateLimits.get(coreContext(context).transaction, fields.name);
        return limit && { data: describe(quotas, limit) };
      },
    },
    update: {
      summary: 'Write a quota',
      resetsLimits: ['role', 'block_interval', 'inheritable'],
      response: returns.empty,
      handler: async (quotas: QuotaService, sent, context): Promise<undefined> => {
        const { rate } = sent;
        if (rate === undefined || !(rate > 0) || !Number.isFinite(rate)) throw badRequest("'rate' is invalid");
        if (sent.type && sent.type !== 'rate-limit') context.warn('"type" has no effect: the path sets it');
        const { transaction } = coreContext(context);
        const before = await quotas.rateLimits.get(transaction, sent.name);
        const place = await quotas.places.findForWrite(context.request, sent, before);
        const isForAll = place.namespacePath === '' && place.mountAccessor === '';
        if (sent.inheritable && place.mountAccessor !== '')
          context.warn('"inheritable" has no effect on a quota for a mount');
        const inheritable = isSet(context.request, 'inheritable') ? sent.inheritable : undefined;
        const keepsPath = quotas.places.keepsPath(context.request, sent.path, before);
        const kept = before && (await keptFrom(before, context.request, sent.group_by, keepsPath));
        const fields = { ...sent, inheritable, ...kept };
        for (const each of [place, before ?? place]) await coreContext(context).auditIn?.(each.namespacePath);
        await quotas.rateLimits.write(transaction, {
          ...place,
          rate,
          intervalSeconds: fields.interval || 1,
          blockSeconds: fields.block_interval,
          inheritable: fields.inheritable ?? isForAll,
          ...childCoverage(inheritable, before),
          ...groupingOf(fields.group_by, fields.secondary_rate),
        });
      },
    },
    delete: {
      summary: 'Delete a quota',
      response: returns.empty,
      handler: async (quotas: QuotaService, fields, context): Promise<undefined> => {
        const limit = await quotas.rateLimits.get(coreContext(context).transaction, fields.name);
        if (limit) await coreContext(context).auditIn?.(limit.namespacePath);
        await quotas.rateLimits.delete(coreContext(context).transaction, fields.name);
      },
    },
  }),
];
