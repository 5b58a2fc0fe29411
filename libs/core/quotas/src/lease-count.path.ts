import { coreContext, detailedList, detailedListFields } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field, returns } from '@coffer/sdk';
import type { Infer, PathDeclaration, ResponseWith } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { LeaseLimit } from './lease-limit.ts';
import { childCoverage } from './quota-place.ts';
import type { QuotaPlace } from './quota-place.ts';
import { isSet, placeFields } from './quota-places.ts';
import type { QuotaService } from './quota-service.ts';
import { leaseCountShape } from './responses.ts';

/** Answers once the leases that there are already are counted. */
const onceCounted = (quotas: QuotaService): ResponseWith => ({
  afterCommit: async () => {
    await quotas.leaseQuotas.counted();
    return undefined;
  },
});

/** @throws RequestError `bad-request` as Vault */
function inheritance(place: Omit<QuotaPlace, 'inheritable'>, sent: boolean | undefined): boolean {
  const isForAll = place.namespacePath === '' && place.mountAccessor === '';
  if (sent === true && place.mountAccessor !== '')
    throw badRequest('only namespace quotas can be configured as inheritable');
  if (sent === false && isForAll) throw badRequest('all global quotas must be inheritable');
  return sent ?? isForAll;
}

const describe = async (
  quotas: QuotaService,
  transaction: Transaction,
  limit: LeaseLimit,
): Promise<Infer<typeof leaseCountShape>> => ({
  counter: await quotas.leaseQuotas.sum(transaction, limit),
  inheritable: limit.inheritable,
  max_leases: limit.maxLeases,
  name: limit.name,
  path: quotas.places.pathOf(limit),
  role: limit.role,
  type: 'lease-count',
});

/** `sys/quotas/lease-count`. */
export const leaseCountPaths: readonly PathDeclaration<QuotaService>[] = [
  defineCorePath('quotas/lease-count', {
    fields: detailedListFields,
    help: { synopsis: 'Lists the lease count quotas of all namespaces.' },
    list: {
      summary: 'List lease count quotas',
      response: returns.keyInfo(leaseCountShape),
      handler: async (quotas: QuotaService, fields, context) => {
        const { transaction } = coreContext(context);
        const entries = await quotas.leaseLimits.list(transaction);
        return detailedList(
          { folder: 'sys/quotas/lease-count/', entries, describe: (limit) => describe(quotas, transaction, limit) },
          fields,
          context,
        );
      },
    },
  }),
  defineCorePath('quotas/lease-count/:name', {
    fields: {
      name: field.name('Name of the quota.', { word: true }),
      type: field.string('Type of the quota. Always "lease-count".'),
      ...placeFields,
      max_leases: field.int('Maximum number of leases.', { default: 0 }),
    },
    help: {
      synopsis: 'Reads, writes or deletes a lease count quota.',
      description:
        'Token leases count toward the quota. Root tokens can always be created. ' +
        'If inheritable is omitted, the quota of a namespace also covers the namespaces that its own tokens create.',
    },
    onFullDisk: 'reserve',
    target: (quotas: QuotaService, { name }, context) => quotas.leaseLimits.get(coreContext(context).transaction, name),
    review: async (quotas: QuotaService, { name, path }, context) => {
      const before = await quotas.leaseLimits.get(coreContext(context).transaction, name);
      return { readPath: `quotas/lease-count/${name}`, resets: quotas.places.resetsOf(context.request, path, before) };
    },
    harmless: 'reads',
    read: {
      summary: 'Read a quota and its current lease count',
      response: returns.data(leaseCountShape),
      handler: async (quotas: QuotaService, { name }, context) => {
        const { transaction } = coreContext(context);
        const limit = await quotas.leaseLimits.get(transaction, name);
        return limit && { data: await describe(quotas, transaction, limit) };
      },
    },
    update: {
      summary: 'Write a quota',
      resetsLimits: ['role', 'inheritable'],
      response: returns.empty,
      handler: async (quotas: QuotaService, fields, context) => {
        const { max_leases: maxLeases } = fields;
        if (maxLeases <= 0) throw badRequest("'max_leases' is invalid: it must be 1 or more");
        if (fields.type && fields.type !== 'lease-count') context.warn('"type" has no effect: the path sets it');
        const { transaction } = coreContext(context);
        const before = await quotas.leaseLimits.get(transaction, fields.name);
        const place = await quotas.places.findForWrite(context.request, fields, before);
        const sentInheritable = isSet(context.request, 'inheritable') ? fields.inheritable : undefined;
        const keepsPath = quotas.places.keepsPath(context.request, fields.path, before);
        const kept = keepsPath ? before?.inheritable : undefined;
        const inheritable = inheritance(place, sentInheritable ?? kept);
        for (const each of [place, before ?? place]) await coreContext(context).auditIn?.(each.namespacePath);
        const limit = { ...place, inheritable, maxLeases, ...childCoverage(sentInheritable, before) };
        await quotas.leaseQuotas.write(transaction, limit);
        return onceCounted(quotas);
      },
    },
    delete: {
      summary: 'Delete a quota',
      response: returns.empty,
      handler: async (quotas: QuotaService, { name }, context) => {
        const limit = await quotas.leaseLimits.get(coreContext(context).transaction, name);
        if (limit) await coreContext(context).auditIn?.(limit.namespacePath);
        await quotas.leaseQuotas.delete(coreContext(context).transaction, name);
        return onceCounted(quotas);
      },
    },
  }),
];
